// Built from javascript/src. Do not edit.
import{a,b,c}from"./chunk-KPLW27DX.js";import"./chunk-FYNR4BSQ.js";export{b as download,c as postForFile,a as readAddress};
