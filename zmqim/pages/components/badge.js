// Built from javascript/src. Do not edit.
import{e as m,f as o}from"../client/parts/chunk-XYGG3TMV.js";import"../client/parts/chunk-F523U4QI.js";m("zmqim-badge",o);export{o as BadgeElement};
