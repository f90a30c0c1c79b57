// Built from javascript/src. Do not edit.
import{g as m,h as o}from"../client/parts/chunk-F2YL6OJ3.js";import"../client/parts/chunk-U4BVKYEN.js";m("zmqim-badge",o);export{o as BadgeElement};
