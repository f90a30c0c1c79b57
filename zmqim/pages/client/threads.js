// Built from javascript/src. Do not edit.
import{X as o}from"./parts/chunk-WQABZNIJ.js";export{o as threads};
