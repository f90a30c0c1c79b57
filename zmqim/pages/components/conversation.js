// Built from javascript/src. Do not edit.
import{U as r,e as o}from"../client/parts/chunk-NAWBRVVR.js";import"../client/parts/chunk-45ADAMXY.js";o("zmqim-conversation",r);export{r as ConversationElement};
