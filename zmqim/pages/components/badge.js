// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-BH7ZO6ZI.js";import"../client/parts/chunk-43H77MLO.js";m("zmqim-badge",o);export{o as BadgeElement};
