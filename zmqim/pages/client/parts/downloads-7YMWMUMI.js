// Built from javascript/src. Do not edit.
import{a,b,c}from"./chunk-VSSHVJAT.js";import"./chunk-WC5PM3WL.js";export{b as download,c as postForFile,a as readAddress};
