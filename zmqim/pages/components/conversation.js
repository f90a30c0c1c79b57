// Built from javascript/src. Do not edit.
import{U as r,e as o}from"../client/parts/chunk-XYGG3TMV.js";import"../client/parts/chunk-F523U4QI.js";o("zmqim-conversation",r);export{r as ConversationElement};
