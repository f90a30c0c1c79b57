// Built from javascript/src. Do not edit.
import{P as o}from"./parts/chunk-GOMXI3EL.js";export{o as threads};
