// Built from javascript/src. Do not edit.
import{da as r,i as o}from"../client/parts/chunk-R5PVRFST.js";import"../client/parts/chunk-DT2IC6F2.js";o("zmqim-conversation",r);export{r as ConversationElement};
