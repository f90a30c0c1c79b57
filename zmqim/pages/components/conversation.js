// Built from javascript/src. Do not edit.
import{ha as r,i as o}from"../client/parts/chunk-PDT6ND6N.js";import"../client/parts/chunk-FQQTATB2.js";o("zmqim-conversation",r);export{r as ConversationElement};
