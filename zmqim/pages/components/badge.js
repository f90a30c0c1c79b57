// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-BJQ6FOKX.js";import"../client/parts/chunk-NIYLXF4T.js";m("zmqim-badge",o);export{o as BadgeElement};
