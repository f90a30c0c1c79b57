// Built from javascript/src. Do not edit.
import{U as r,e as o}from"../client/parts/chunk-WKVRWD57.js";import"../client/parts/chunk-XV2AUSTP.js";o("zmqim-conversation",r);export{r as ConversationElement};
