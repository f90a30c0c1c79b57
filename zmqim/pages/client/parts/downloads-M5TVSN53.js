// Built from javascript/src. Do not edit.
import{a,b,c}from"./chunk-IICQLDPE.js";import"./chunk-NUV62VJK.js";export{b as download,c as postForFile,a as readAddress};
