// Built from javascript/src. Do not edit.
import{P as o}from"./parts/chunk-43H77MLO.js";export{o as threads};
