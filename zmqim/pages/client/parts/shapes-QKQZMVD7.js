// Built from javascript/src. Do not edit.
import{a,b,c,d,e,f}from"./chunk-UGDTEP2X.js";import"./chunk-2IIUVXVD.js";export{e as itemsIn,a as linkIn,f as ownReports,b as previewIn,d as reportIn,c as rulesIn};
