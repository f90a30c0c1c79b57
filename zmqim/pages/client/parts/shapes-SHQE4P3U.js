// Built from javascript/src. Do not edit.
import{a,b,c,d,e}from"./chunk-2JZ7RMPV.js";import"./chunk-WC5PM3WL.js";export{e as itemsIn,a as linkIn,b as previewIn,d as reportIn,c as rulesIn};
