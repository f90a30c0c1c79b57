// Built from javascript/src. Do not edit.
import{U as r,e as o}from"../client/parts/chunk-PDZNUAAO.js";import"../client/parts/chunk-6KZVEFT2.js";o("zmqim-conversation",r);export{r as ConversationElement};
