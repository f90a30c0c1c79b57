// Built from javascript/src. Do not edit.
import{e as m,f as o}from"../client/parts/chunk-EKJZEILN.js";import"../client/parts/chunk-T3OFFTEL.js";m("zmqim-badge",o);export{o as BadgeElement};
