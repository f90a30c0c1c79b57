// Built from javascript/src. Do not edit.
import{ha as r,i as o}from"../client/parts/chunk-V6HWYQNB.js";import"../client/parts/chunk-63K4TCRB.js";o("zmqim-conversation",r);export{r as ConversationElement};
