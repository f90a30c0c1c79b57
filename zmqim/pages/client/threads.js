// Built from javascript/src. Do not edit.
import{R as o}from"./parts/chunk-FQQTATB2.js";export{o as threads};
