// Built from javascript/src. Do not edit.
import{e as m,f as o}from"../client/parts/chunk-WKVRWD57.js";import"../client/parts/chunk-XV2AUSTP.js";m("zmqim-badge",o);export{o as BadgeElement};
