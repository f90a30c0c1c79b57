// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-D57BUJ66.js";import"../client/parts/chunk-J37MFZIE.js";o("zmqim-conversation",r);export{r as ConversationElement};
