// Built from javascript/src. Do not edit.
import{a,b,c}from"./chunk-L5XV57FD.js";import"./chunk-J37MFZIE.js";export{b as download,c as postForFile,a as readAddress};
