// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-D57BUJ66.js";import"../client/parts/chunk-J37MFZIE.js";m("zmqim-badge",o);export{o as BadgeElement};
