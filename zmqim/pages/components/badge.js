// Built from javascript/src. Do not edit.
import{e as m,f as o}from"../client/parts/chunk-UEEMYQGQ.js";import"../client/parts/chunk-75VWJLHZ.js";m("zmqim-badge",o);export{o as BadgeElement};
