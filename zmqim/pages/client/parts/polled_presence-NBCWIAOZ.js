// Built from javascript/src. Do not edit.
import{K as i,f as t}from"./chunk-WQABZNIJ.js";async function d(r,o){let a={channels:o.map(i)},e=await r.call("/online",a,0).catch(t),l=new Set(e?.flatMap(n=>n.uids));return o.filter(({id:n})=>l.has(n))}export{d as onlineAmong};
