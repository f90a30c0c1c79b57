// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-YY2O5A5C.js";import"../client/parts/chunk-7YW6BIGV.js";o("zmqim-conversation",r);export{r as ConversationElement};
