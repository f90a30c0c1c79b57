// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-56YSPVTQ.js";import"../client/parts/chunk-CKBNUB7C.js";m("zmqim-badge",o);export{o as BadgeElement};
