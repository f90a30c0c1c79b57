// Built from javascript/src. Do not edit.
import{X as o}from"./parts/chunk-FYNR4BSQ.js";export{o as threads};
