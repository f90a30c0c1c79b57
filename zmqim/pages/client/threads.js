// Built from javascript/src. Do not edit.
import{X as o}from"./parts/chunk-WC5PM3WL.js";export{o as threads};
