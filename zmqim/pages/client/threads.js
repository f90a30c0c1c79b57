// Built from javascript/src. Do not edit.
import{N as o}from"./parts/chunk-45ADAMXY.js";export{o as threads};
