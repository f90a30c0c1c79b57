// Built from javascript/src. Do not edit.
import{da as r,i as o}from"../client/parts/chunk-IZCHSVMI.js";import"../client/parts/chunk-XFWFFIHD.js";o("zmqim-conversation",r);export{r as ConversationElement};
