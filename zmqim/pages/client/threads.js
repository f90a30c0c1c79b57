// Built from javascript/src. Do not edit.
import{S as o}from"./parts/chunk-Q72JBCXA.js";export{o as threads};
