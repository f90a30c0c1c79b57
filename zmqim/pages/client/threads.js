// Built from javascript/src. Do not edit.
import{O as o}from"./parts/chunk-XV2AUSTP.js";export{o as threads};
