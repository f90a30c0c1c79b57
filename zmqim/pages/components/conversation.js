// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-SBYH65PU.js";import"../client/parts/chunk-WC5PM3WL.js";o("zmqim-conversation",r);export{r as ConversationElement};
