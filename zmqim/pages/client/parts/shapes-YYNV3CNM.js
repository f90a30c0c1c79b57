// Built from javascript/src. Do not edit.
import{a,b,c,d,e}from"./chunk-ADYWGVWS.js";import"./chunk-73NWRQKQ.js";export{e as itemsIn,a as linkIn,b as previewIn,d as reportIn,c as rulesIn};
