// Built from javascript/src. Do not edit.
import{O as o}from"./parts/chunk-T3OFFTEL.js";export{o as threads};
