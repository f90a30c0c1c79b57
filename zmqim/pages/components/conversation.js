// Built from javascript/src. Do not edit.
import{_ as r,g as o}from"../client/parts/chunk-F2YL6OJ3.js";import"../client/parts/chunk-U4BVKYEN.js";o("zmqim-conversation",r);export{r as ConversationElement};
