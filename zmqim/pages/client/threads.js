// Built from javascript/src. Do not edit.
import{P as o}from"./parts/chunk-U4BVKYEN.js";export{o as threads};
