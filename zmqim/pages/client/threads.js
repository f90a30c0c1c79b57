// Built from javascript/src. Do not edit.
import{W as o}from"./parts/chunk-RS4QTWRB.js";export{o as threads};
