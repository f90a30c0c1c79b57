// Built from javascript/src. Do not edit.
import{X as o}from"./parts/chunk-J37MFZIE.js";export{o as threads};
