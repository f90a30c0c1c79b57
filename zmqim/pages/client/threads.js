// Built from javascript/src. Do not edit.
import{P as o}from"./parts/chunk-KN72MOTA.js";export{o as threads};
