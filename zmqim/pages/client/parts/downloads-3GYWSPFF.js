// Built from javascript/src. Do not edit.
import{a,b,c}from"./chunk-XNI5XENT.js";import"./chunk-2WJOYDYY.js";export{b as download,c as postForFile,a as readAddress};
