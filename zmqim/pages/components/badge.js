// Built from javascript/src. Do not edit.
import{j as m,k as o}from"../client/parts/chunk-3WXSXSVC.js";import"../client/parts/chunk-NUV62VJK.js";m("zmqim-badge",o);export{o as BadgeElement};
