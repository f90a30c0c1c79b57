// Built from javascript/src. Do not edit.
import{P as o}from"./parts/chunk-75VWJLHZ.js";export{o as threads};
