// Built from javascript/src. Do not edit.
import{K as i,f as t}from"./chunk-2IIUVXVD.js";async function h(a,o,r){let s={channels:o.map(i)},e=await a.call("/online",s,0).catch(t),l=new Set(e?.flatMap(n=>n.uids)),m=o.filter(({id:n})=>l.has(n));return new Map(m.map(n=>[r(n),{uids:[n.id],lastSeen:0}]))}export{h as onlineAmong};
