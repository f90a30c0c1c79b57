// Built from javascript/src. Do not edit.
import{e as m,f as o}from"../client/parts/chunk-5Q3WB4UI.js";import"../client/parts/chunk-T6I3CBST.js";m("zmqim-badge",o);export{o as BadgeElement};
