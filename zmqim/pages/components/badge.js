// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-ZM4IGVG6.js";import"../client/parts/chunk-73NWRQKQ.js";m("zmqim-badge",o);export{o as BadgeElement};
