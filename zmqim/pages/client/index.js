// Built from javascript/src. Do not edit.
import{$ as f,D as r,E as m,F as p,H as t,V as i,_ as e,b as o}from"./parts/chunk-2IIUVXVD.js";export{f as Chat,o as ChatError,i as Conversation,m as GROUP,t as Message,r as PERSON,p as SYSTEM_UID,e as finishLogouts};
