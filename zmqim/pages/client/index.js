// Built from javascript/src. Do not edit.
import{P as i,X as e,h as o,i as r,j as m,l as p,x as t}from"./parts/chunk-FQQTATB2.js";export{e as Chat,t as ChatError,i as Conversation,r as GROUP,p as Message,o as PERSON,m as SYSTEM_UID};
