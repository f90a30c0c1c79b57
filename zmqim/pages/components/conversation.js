// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-JE7YYPQE.js";import"../client/parts/chunk-WPHJKPBP.js";o("zmqim-conversation",r);export{r as ConversationElement};
