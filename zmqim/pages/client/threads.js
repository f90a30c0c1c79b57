// Built from javascript/src. Do not edit.
import{S as o}from"./parts/chunk-H22NZOJT.js";export{o as threads};
