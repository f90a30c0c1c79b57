// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-AIM5NPWX.js";import"../client/parts/chunk-HFAGP7Y4.js";m("zmqim-badge",o);export{o as BadgeElement};
