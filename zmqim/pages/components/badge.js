// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-V6HWYQNB.js";import"../client/parts/chunk-63K4TCRB.js";m("zmqim-badge",o);export{o as BadgeElement};
