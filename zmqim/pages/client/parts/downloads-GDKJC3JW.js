// Built from javascript/src. Do not edit.
import{a,b,c}from"./chunk-5MQKYCIN.js";import"./chunk-HFAGP7Y4.js";export{b as download,c as postForFile,a as readAddress};
