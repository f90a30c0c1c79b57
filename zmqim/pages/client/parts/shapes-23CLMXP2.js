// Built from javascript/src. Do not edit.
import{a,b,c,d,e,f}from"./chunk-MKKRS47H.js";import"./chunk-R2TZ5PHJ.js";export{e as itemsIn,a as linkIn,f as ownReports,b as previewIn,d as reportIn,c as rulesIn};
