// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-BJ6Q7DU2.js";import"../client/parts/chunk-2IIUVXVD.js";m("zmqim-badge",o);export{o as BadgeElement};
