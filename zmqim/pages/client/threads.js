// Built from javascript/src. Do not edit.
import{X as o}from"./parts/chunk-NUV62VJK.js";export{o as threads};
