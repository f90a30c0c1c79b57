// Built from javascript/src. Do not edit.
import{ha as r,i as o}from"../client/parts/chunk-DPSUYOTJ.js";import"../client/parts/chunk-Q72JBCXA.js";o("zmqim-conversation",r);export{r as ConversationElement};
