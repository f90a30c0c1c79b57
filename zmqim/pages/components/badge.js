// Built from javascript/src. Do not edit.
import{i as m,j as o}from"../client/parts/chunk-G4XKNIH6.js";import"../client/parts/chunk-UGB5H3NW.js";m("zmqim-badge",o);export{o as BadgeElement};
