// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-YZH5DFSE.js";import"../client/parts/chunk-HUJZO5VW.js";m("zmqim-badge",o);export{o as BadgeElement};
