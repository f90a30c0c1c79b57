// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-6W7X52NJ.js";import"../client/parts/chunk-H22NZOJT.js";o("zmqim-conversation",r);export{r as ConversationElement};
