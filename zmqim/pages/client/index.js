// Built from javascript/src. Do not edit.
import{N as i,V as e,h as o,i as r,j as m,l as p,v as t}from"./parts/chunk-KN72MOTA.js";export{e as Chat,t as ChatError,i as Conversation,r as GROUP,p as Message,o as PERSON,m as SYSTEM_UID};
