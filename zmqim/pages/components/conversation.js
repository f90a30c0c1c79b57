// Built from javascript/src. Do not edit.
import{_ as r,h as o}from"../client/parts/chunk-3FV4PEKE.js";import"../client/parts/chunk-K3VEHJL5.js";o("zmqim-conversation",r);export{r as ConversationElement};
