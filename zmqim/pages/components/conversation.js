// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-LNIY57VM.js";import"../client/parts/chunk-R2TZ5PHJ.js";o("zmqim-conversation",r);export{r as ConversationElement};
