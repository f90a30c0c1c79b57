// Built from javascript/src. Do not edit.
import{P as o}from"./parts/chunk-4LOOOEQY.js";export{o as threads};
