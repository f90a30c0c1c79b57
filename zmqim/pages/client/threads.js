// Built from javascript/src. Do not edit.
import{X as o}from"./parts/chunk-HFAGP7Y4.js";export{o as threads};
