// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-Z6ZRG6K7.js";import"../client/parts/chunk-FYNR4BSQ.js";o("zmqim-conversation",r);export{r as ConversationElement};
