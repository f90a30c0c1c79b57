// Built from javascript/src. Do not edit.
import{P as o}from"./parts/chunk-K3VEHJL5.js";export{o as threads};
