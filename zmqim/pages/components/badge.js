// Built from javascript/src. Do not edit.
import{e as m,f as o}from"../client/parts/chunk-PDZNUAAO.js";import"../client/parts/chunk-6KZVEFT2.js";m("zmqim-badge",o);export{o as BadgeElement};
