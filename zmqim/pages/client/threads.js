// Built from javascript/src. Do not edit.
import{N as o}from"./parts/chunk-F523U4QI.js";export{o as threads};
