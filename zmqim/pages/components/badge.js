// Built from javascript/src. Do not edit.
import{e as m,f as o}from"../client/parts/chunk-NAWBRVVR.js";import"../client/parts/chunk-45ADAMXY.js";m("zmqim-badge",o);export{o as BadgeElement};
