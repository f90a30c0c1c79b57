// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-IZCHSVMI.js";import"../client/parts/chunk-XFWFFIHD.js";m("zmqim-badge",o);export{o as BadgeElement};
