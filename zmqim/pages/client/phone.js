// Built from javascript/src. Do not edit.
import{K as o,L as r,M as m,N as p}from"./parts/chunk-WPHJKPBP.js";export{o as appLifecycle,r as pageLifecycle,m as pickedFile,p as registerDevice};
