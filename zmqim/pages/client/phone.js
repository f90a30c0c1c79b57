// Built from javascript/src. Do not edit.
import{H as o,I as r,J as m,K as p}from"./parts/chunk-KN72MOTA.js";export{o as appLifecycle,r as pageLifecycle,m as pickedFile,p as registerDevice};
