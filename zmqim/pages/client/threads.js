// Built from javascript/src. Do not edit.
import{O as o}from"./parts/chunk-T6I3CBST.js";export{o as threads};
