// Built from javascript/src. Do not edit.
import{da as r,i as o}from"../client/parts/chunk-BH7ZO6ZI.js";import"../client/parts/chunk-43H77MLO.js";o("zmqim-conversation",r);export{r as ConversationElement};
