// Built from javascript/src. Do not edit.
import{U as r,f as o}from"../client/parts/chunk-6YNUYBZZ.js";import"../client/parts/chunk-75VWJLHZ.js";o("zmqim-conversation",r);export{r as ConversationElement};
