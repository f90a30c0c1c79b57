// Built from javascript/src. Do not edit.
import{C as r,D as m,E as p,G as t,U as i,Z as e,_ as f,b as o}from"./parts/chunk-RS4QTWRB.js";export{f as Chat,o as ChatError,i as Conversation,m as GROUP,t as Message,r as PERSON,p as SYSTEM_UID,e as finishLogouts};
