// Built from javascript/src. Do not edit.
import{i as o,ja as r}from"../client/parts/chunk-C24RTN7W.js";import"../client/parts/chunk-CUDVCE6C.js";o("zmqim-conversation",r);export{r as ConversationElement};
