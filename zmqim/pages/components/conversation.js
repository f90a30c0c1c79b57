// Built from javascript/src. Do not edit.
import{ha as r,i as o}from"../client/parts/chunk-G4XKNIH6.js";import"../client/parts/chunk-UGB5H3NW.js";o("zmqim-conversation",r);export{r as ConversationElement};
