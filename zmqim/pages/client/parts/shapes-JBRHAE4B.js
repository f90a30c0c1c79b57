// Built from javascript/src. Do not edit.
import{a,b,c,d,e,f}from"./chunk-MG7RQS6J.js";import"./chunk-HFAGP7Y4.js";export{e as itemsIn,a as linkIn,f as ownReports,b as previewIn,d as reportIn,c as rulesIn};
