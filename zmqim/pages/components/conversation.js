// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-BJ6Q7DU2.js";import"../client/parts/chunk-2IIUVXVD.js";o("zmqim-conversation",r);export{r as ConversationElement};
