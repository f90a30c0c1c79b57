// Built from javascript/src. Do not edit.
import{N as o,O as r,P as m,Q as p}from"./parts/chunk-CKBNUB7C.js";export{o as appLifecycle,r as pageLifecycle,m as pickedFile,p as registerDevice};
