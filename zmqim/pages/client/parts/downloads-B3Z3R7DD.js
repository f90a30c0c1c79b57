// Built from javascript/src. Do not edit.
import{a,b,c}from"./chunk-HNMZUZY2.js";import"./chunk-7YW6BIGV.js";export{b as download,c as postForFile,a as readAddress};
