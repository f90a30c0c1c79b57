// Built from javascript/src. Do not edit.
import{fa as r,i as o}from"../client/parts/chunk-MQ45KKCO.js";import"../client/parts/chunk-GOMXI3EL.js";o("zmqim-conversation",r);export{r as ConversationElement};
