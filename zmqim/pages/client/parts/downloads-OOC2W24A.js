// Built from javascript/src. Do not edit.
import{a,b,c}from"./chunk-ILWJXK7W.js";import"./chunk-WQABZNIJ.js";export{b as download,c as postForFile,a as readAddress};
