// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-Z6ZRG6K7.js";import"../client/parts/chunk-FYNR4BSQ.js";m("zmqim-badge",o);export{o as BadgeElement};
