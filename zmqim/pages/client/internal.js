// Built from javascript/src. Do not edit.
import{e as O}from"./parts/chunk-YVGFA6OW.js";import{A as d,D as s,a as o,b as r,c as t,d as e,e as m,f as p,g as f,o as i,w as n,y as x}from"./parts/chunk-K3VEHJL5.js";export{f as PERSON,O as UserStore,t as attachmentIn,m as bytesOf,p as decoded,e as encoded,r as fileIdIn,s as jsonOf,d as postFile,i as randomDigits,n as sleep,o as stringOf,x as within};
