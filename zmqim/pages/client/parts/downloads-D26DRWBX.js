// Built from javascript/src. Do not edit.
import{a,b,c}from"./chunk-FXSYTDKM.js";import"./chunk-73NWRQKQ.js";export{b as download,c as postForFile,a as readAddress};
