// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-LNIY57VM.js";import"../client/parts/chunk-R2TZ5PHJ.js";m("zmqim-badge",o);export{o as BadgeElement};
