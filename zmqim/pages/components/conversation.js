// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-76JOODG4.js";import"../client/parts/chunk-WQABZNIJ.js";o("zmqim-conversation",r);export{r as ConversationElement};
