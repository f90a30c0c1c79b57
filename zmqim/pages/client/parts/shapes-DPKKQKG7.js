// Built from javascript/src. Do not edit.
import{a,b,c,d,e,f}from"./chunk-PFLPF6DW.js";import"./chunk-J37MFZIE.js";export{e as itemsIn,a as linkIn,f as ownReports,b as previewIn,d as reportIn,c as rulesIn};
