// Built from javascript/src. Do not edit.
import{e as O}from"./parts/chunk-YVGFA6OW.js";import{B as s,a as o,b as r,c as t,d as e,e as m,f as p,g as f,n as i,v as n,x,z as d}from"./parts/chunk-45ADAMXY.js";export{f as PERSON,O as UserStore,t as attachmentIn,m as bytesOf,p as decoded,e as encoded,r as fileIdIn,s as jsonOf,d as postFile,i as randomDigits,n as sleep,o as stringOf,x as within};
