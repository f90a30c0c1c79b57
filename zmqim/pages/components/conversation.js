// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-XWP7ASVW.js";import"../client/parts/chunk-HFAGP7Y4.js";o("zmqim-conversation",r);export{r as ConversationElement};
