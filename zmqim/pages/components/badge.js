// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-SBYH65PU.js";import"../client/parts/chunk-WC5PM3WL.js";m("zmqim-badge",o);export{o as BadgeElement};
