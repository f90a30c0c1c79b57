// Built from javascript/src. Do not edit.
import{_ as r,g as o}from"../client/parts/chunk-XKDFUTOG.js";import"../client/parts/chunk-4LOOOEQY.js";o("zmqim-conversation",r);export{r as ConversationElement};
