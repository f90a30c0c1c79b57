// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-3WXSXSVC.js";import"../client/parts/chunk-NUV62VJK.js";o("zmqim-conversation",r);export{r as ConversationElement};
