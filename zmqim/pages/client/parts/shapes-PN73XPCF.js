// Built from javascript/src. Do not edit.
import{a,b,c,d,e}from"./chunk-TABFB63X.js";import"./chunk-RS4QTWRB.js";export{e as itemsIn,a as linkIn,b as previewIn,d as reportIn,c as rulesIn};
