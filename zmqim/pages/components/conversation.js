// Built from javascript/src. Do not edit.
import{da as r,i as o}from"../client/parts/chunk-56YSPVTQ.js";import"../client/parts/chunk-CKBNUB7C.js";o("zmqim-conversation",r);export{r as ConversationElement};
