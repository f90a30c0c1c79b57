// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-BJ62NDZV.js";import"../client/parts/chunk-H22NZOJT.js";m("zmqim-badge",o);export{o as BadgeElement};
