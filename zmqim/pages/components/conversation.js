// Built from javascript/src. Do not edit.
import{j as o,sa as r}from"../client/parts/chunk-ZM4IGVG6.js";import"../client/parts/chunk-73NWRQKQ.js";o("zmqim-conversation",r);export{r as ConversationElement};
