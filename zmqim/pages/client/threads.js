// Built from javascript/src. Do not edit.
import{P as o}from"./parts/chunk-HUJZO5VW.js";export{o as threads};
