// Built from javascript/src. Do not edit.
import{I as o,J as r,K as m,L as p}from"./parts/chunk-6KZVEFT2.js";export{o as appLifecycle,r as pageLifecycle,m as pickedFile,p as registerDevice};
