// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-HZ3WD7IM.js";import"../client/parts/chunk-WPHJKPBP.js";m("zmqim-badge",o);export{o as BadgeElement};
