// Built from javascript/src. Do not edit.
import{S as o}from"./parts/chunk-NIYLXF4T.js";export{o as threads};
