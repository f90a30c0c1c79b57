// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-BJ62NDZV.js";import"../client/parts/chunk-H22NZOJT.js";o("zmqim-conversation",r);export{r as ConversationElement};
