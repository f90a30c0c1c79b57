// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-DPSUYOTJ.js";import"../client/parts/chunk-Q72JBCXA.js";m("zmqim-badge",o);export{o as BadgeElement};
