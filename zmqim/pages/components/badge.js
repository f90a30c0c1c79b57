// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-US7SQ4ND.js";import"../client/parts/chunk-RS4QTWRB.js";m("zmqim-badge",o);export{o as BadgeElement};
