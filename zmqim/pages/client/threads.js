// Built from javascript/src. Do not edit.
import{X as o}from"./parts/chunk-R2TZ5PHJ.js";export{o as threads};
