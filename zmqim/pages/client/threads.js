// Built from javascript/src. Do not edit.
import{S as o}from"./parts/chunk-WPHJKPBP.js";export{o as threads};
