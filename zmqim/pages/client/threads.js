// Built from javascript/src. Do not edit.
import{X as o}from"./parts/chunk-73NWRQKQ.js";export{o as threads};
