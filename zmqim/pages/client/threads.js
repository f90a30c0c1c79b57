// Built from javascript/src. Do not edit.
import{P as o}from"./parts/chunk-XFWFFIHD.js";export{o as threads};
