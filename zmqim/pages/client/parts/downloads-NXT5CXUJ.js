// Built from javascript/src. Do not edit.
import{a,b,c}from"./chunk-5XSFGIMJ.js";import"./chunk-R2TZ5PHJ.js";export{b as download,c as postForFile,a as readAddress};
