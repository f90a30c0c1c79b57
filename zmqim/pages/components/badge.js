// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-XWP7ASVW.js";import"../client/parts/chunk-HFAGP7Y4.js";m("zmqim-badge",o);export{o as BadgeElement};
