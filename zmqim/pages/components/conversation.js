// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-US7SQ4ND.js";import"../client/parts/chunk-RS4QTWRB.js";o("zmqim-conversation",r);export{r as ConversationElement};
