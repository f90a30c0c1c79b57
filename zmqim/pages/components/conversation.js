// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-EZHGJXIK.js";import"../client/parts/chunk-2WJOYDYY.js";o("zmqim-conversation",r);export{r as ConversationElement};
