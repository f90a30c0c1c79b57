// Built from javascript/src. Do not edit.
import{a,b,c}from"./chunk-CSQZVJOC.js";import"./chunk-2IIUVXVD.js";export{b as download,c as postForFile,a as readAddress};
