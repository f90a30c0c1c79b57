// Built from javascript/src. Do not edit.
import{H as i,I as e,g as o,h as r,i as m,k as p,r as t}from"./parts/chunk-K3VEHJL5.js";export{e as Chat,t as ChatError,i as Conversation,r as GROUP,p as Message,o as PERSON,m as SYSTEM_UID};
