// Built from javascript/src. Do not edit.
import{fa as r,i as o}from"../client/parts/chunk-7X26CK2F.js";import"../client/parts/chunk-KN72MOTA.js";o("zmqim-conversation",r);export{r as ConversationElement};
