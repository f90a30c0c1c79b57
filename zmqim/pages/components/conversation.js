// Built from javascript/src. Do not edit.
import{da as r,i as o}from"../client/parts/chunk-YZH5DFSE.js";import"../client/parts/chunk-HUJZO5VW.js";o("zmqim-conversation",r);export{r as ConversationElement};
