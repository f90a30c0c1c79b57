// Built from javascript/src. Do not edit.
import{S as o}from"./parts/chunk-CUDVCE6C.js";export{o as threads};
