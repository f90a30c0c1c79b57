// Built from javascript/src. Do not edit.
import{g as m,h as o}from"../client/parts/chunk-XKDFUTOG.js";import"../client/parts/chunk-4LOOOEQY.js";m("zmqim-badge",o);export{o as BadgeElement};
