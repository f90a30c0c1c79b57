// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-JE7YYPQE.js";import"../client/parts/chunk-WPHJKPBP.js";m("zmqim-badge",o);export{o as BadgeElement};
