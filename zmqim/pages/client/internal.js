// Built from javascript/src. Do not edit.
import{e as O}from"./parts/chunk-YVGFA6OW.js";import{E as n,G as x,J as d,V as s,b as o,c as r,d as t,e,f as m,g as p,h as f,p as i}from"./parts/chunk-WPHJKPBP.js";export{f as PERSON,O as UserStore,t as attachmentIn,m as bytesOf,p as decoded,e as encoded,r as fileIdIn,s as jsonOf,d as postFile,i as randomDigits,n as sleep,o as stringOf,x as within};
