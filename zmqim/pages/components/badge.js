// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-YY2O5A5C.js";import"../client/parts/chunk-7YW6BIGV.js";m("zmqim-badge",o);export{o as BadgeElement};
