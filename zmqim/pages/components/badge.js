// Built from javascript/src. Do not edit.
import{f as m,g as o}from"../client/parts/chunk-6YNUYBZZ.js";import"../client/parts/chunk-75VWJLHZ.js";m("zmqim-badge",o);export{o as BadgeElement};
