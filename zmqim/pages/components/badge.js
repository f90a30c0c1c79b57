// Built from javascript/src. Do not edit.
import{g as m,h as o}from"../client/parts/chunk-DIRYSKNC.js";import"../client/parts/chunk-OEDVQDGY.js";m("zmqim-badge",o);export{o as BadgeElement};
