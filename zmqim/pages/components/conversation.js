// Built from javascript/src. Do not edit.
import{Z as r,g as o}from"../client/parts/chunk-DIRYSKNC.js";import"../client/parts/chunk-OEDVQDGY.js";o("zmqim-conversation",r);export{r as ConversationElement};
