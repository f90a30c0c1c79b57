// Built from javascript/src. Do not edit.
import{P as o}from"./parts/chunk-DT2IC6F2.js";export{o as threads};
