// Built from javascript/src. Do not edit.
import{l as o,m as r,n as m,o as p}from"./parts/chunk-2IIUVXVD.js";export{o as appLifecycle,r as pageLifecycle,m as pickedFile,p as registerDevice};
