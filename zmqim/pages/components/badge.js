// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-C24RTN7W.js";import"../client/parts/chunk-CUDVCE6C.js";m("zmqim-badge",o);export{o as BadgeElement};
