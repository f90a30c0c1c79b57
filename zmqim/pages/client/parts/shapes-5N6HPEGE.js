// Built from javascript/src. Do not edit.
import{a,b,c,d,e}from"./chunk-WX464PED.js";import"./chunk-WQABZNIJ.js";export{e as itemsIn,a as linkIn,b as previewIn,d as reportIn,c as rulesIn};
