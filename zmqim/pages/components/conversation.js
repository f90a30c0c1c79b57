// Built from javascript/src. Do not edit.
import{U as r,e as o}from"../client/parts/chunk-5Q3WB4UI.js";import"../client/parts/chunk-T6I3CBST.js";o("zmqim-conversation",r);export{r as ConversationElement};
