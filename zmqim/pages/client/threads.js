// Built from javascript/src. Do not edit.
import{X as o}from"./parts/chunk-7YW6BIGV.js";export{o as threads};
