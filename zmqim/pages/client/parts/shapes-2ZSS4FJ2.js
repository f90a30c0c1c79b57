// Built from javascript/src. Do not edit.
import{a,b,c,d,e,f}from"./chunk-UKUSIS2Z.js";import"./chunk-NUV62VJK.js";export{e as itemsIn,a as linkIn,f as ownReports,b as previewIn,d as reportIn,c as rulesIn};
