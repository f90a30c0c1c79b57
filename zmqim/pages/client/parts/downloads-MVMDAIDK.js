// Built from javascript/src. Do not edit.
import{a,b}from"./chunk-ZPCXPGAG.js";import"./chunk-RS4QTWRB.js";export{b as download,a as readAddress};
