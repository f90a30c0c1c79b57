// Built from javascript/src. Do not edit.
import{O as o}from"./parts/chunk-6KZVEFT2.js";export{o as threads};
