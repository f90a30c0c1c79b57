// Built from javascript/src. Do not edit.
import{X as o}from"./parts/chunk-2IIUVXVD.js";export{o as threads};
