// Built from javascript/src. Do not edit.
import{T as o}from"./parts/chunk-CKBNUB7C.js";export{o as threads};
