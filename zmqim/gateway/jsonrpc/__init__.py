"""The client protocol of the Easy SDKs: turns JSON-RPC 2.0 messages into packets and back.

## Connection

Open a WebSocket to the gateway's `ws://` or `wss://` listener, with any path. If the first message
begins with `{` or `[`, the connection speaks JSON-RPC, and otherwise
[WKProto](websocket.md#wkproto). JSON-RPC has no encryption of its own, so use `wss://` outside of a
private network.

- Each WebSocket message has one JSON object of JSON-RPC 2.0. It may be text or binary, whole or in
  fragments. The server accepts no batches.
- `"jsonrpc"` may be left out. If it is there, it must be `"2.0"`.
- An `id` is a string of 1 to {REQUEST_ID_CHARACTERS_MAX} characters, or a number. A message without
  an `id`, or with `null`, is a notification.
- Each request gets exactly one response with the same `id`. Responses can come in any order. An
  `id` that is used twice gets two responses.
- You may write the names of params in camelCase, snake_case or PascalCase. If a message has several
  spellings, camelCase counts. Most fields of the server's results come in both camelCase and
  snake_case.
- Ignore fields and events that you do not know. Later releases and plug-ins add some.
- A message may have {FRAME_BYTES_MAX}, and before the login {CONNECT_FRAME_BYTES_MAX}. A larger
  message closes the connection.
- Wait for the response to `connect`. Only one `message_updates.enable` without an `id` may follow
  at once, which saves a round trip.
- Wait for all responses before you close the connection. The gateway drops the messages that it has
  not passed on yet.

A failed request gets an [`error`](websocket.md#rpcerror) in place of a `result`, with one of the
[reason codes](reason-codes.md). Before the login has succeeded, each error closes the connection.
Later errors leave it open. An invalid message without a readable `id` gets an error with the id
`""`.
"""
