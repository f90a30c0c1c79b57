// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-7X26CK2F.js";import"../client/parts/chunk-KN72MOTA.js";m("zmqim-badge",o);export{o as BadgeElement};
