// Built from javascript/src. Do not edit.
import{a,b,c,d,e,f}from"./chunk-WREDEJY2.js";import"./chunk-7YW6BIGV.js";export{e as itemsIn,a as linkIn,f as ownReports,b as previewIn,d as reportIn,c as rulesIn};
