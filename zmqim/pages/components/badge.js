// Built from javascript/src. Do not edit.
import{h as m,i as o}from"../client/parts/chunk-3FV4PEKE.js";import"../client/parts/chunk-K3VEHJL5.js";m("zmqim-badge",o);export{o as BadgeElement};
