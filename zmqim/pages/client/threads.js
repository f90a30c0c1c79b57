// Built from javascript/src. Do not edit.
import{S as o}from"./parts/chunk-63K4TCRB.js";export{o as threads};
