// Built from javascript/src. Do not edit.
import{U as r,e as o}from"../client/parts/chunk-EKJZEILN.js";import"../client/parts/chunk-T3OFFTEL.js";o("zmqim-conversation",r);export{r as ConversationElement};
