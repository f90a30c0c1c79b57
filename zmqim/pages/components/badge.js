// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-76JOODG4.js";import"../client/parts/chunk-WQABZNIJ.js";m("zmqim-badge",o);export{o as BadgeElement};
