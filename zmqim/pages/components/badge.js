// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-PDT6ND6N.js";import"../client/parts/chunk-FQQTATB2.js";m("zmqim-badge",o);export{o as BadgeElement};
