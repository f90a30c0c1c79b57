// Built from javascript/src. Do not edit.
import{F as i,G as e,g as o,h as r,i as m,j as p,q as t}from"./parts/chunk-45ADAMXY.js";export{e as Chat,t as ChatError,i as Conversation,r as GROUP,p as Message,o as PERSON,m as SYSTEM_UID};
