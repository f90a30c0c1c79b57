// Built from javascript/src. Do not edit.
import{U as r,e as o}from"../client/parts/chunk-UEEMYQGQ.js";import"../client/parts/chunk-75VWJLHZ.js";o("zmqim-conversation",r);export{r as ConversationElement};
