// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-MQ45KKCO.js";import"../client/parts/chunk-GOMXI3EL.js";m("zmqim-badge",o);export{o as BadgeElement};
