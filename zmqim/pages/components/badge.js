// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-EZHGJXIK.js";import"../client/parts/chunk-2WJOYDYY.js";m("zmqim-badge",o);export{o as BadgeElement};
