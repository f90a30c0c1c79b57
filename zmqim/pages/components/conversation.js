// Built from javascript/src. Do not edit.
import{ha as r,i as o}from"../client/parts/chunk-BJQ6FOKX.js";import"../client/parts/chunk-NIYLXF4T.js";o("zmqim-conversation",r);export{r as ConversationElement};
