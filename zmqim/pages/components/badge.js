// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-R5PVRFST.js";import"../client/parts/chunk-DT2IC6F2.js";m("zmqim-badge",o);export{o as BadgeElement};
