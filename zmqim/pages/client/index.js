// Built from javascript/src. Do not edit.
import{Q as i,Y as e,h as o,i as r,j as m,l as p,y as t}from"./parts/chunk-WPHJKPBP.js";export{e as Chat,t as ChatError,i as Conversation,r as GROUP,p as Message,o as PERSON,m as SYSTEM_UID};
