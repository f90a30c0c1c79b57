// Built from javascript/src. Do not edit.
import{J as o,K as r,L as m,M as p}from"./parts/chunk-FQQTATB2.js";export{o as appLifecycle,r as pageLifecycle,m as pickedFile,p as registerDevice};
