// Built from javascript/src. Do not edit.
import{S as o}from"./parts/chunk-UGB5H3NW.js";export{o as threads};
