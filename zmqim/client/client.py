"""The Python SDK: the asyncio shell around `ClientCore`, over TCP with encryption, or over TLS.

One task opens a connection after the other until the client stops.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import (
    AsyncIterable,
    AsyncIterator,
    Awaitable,
    Callable,
    Iterable,
    Mapping,
    Sequence,
)
from contextlib import suppress
from functools import partial
from itertools import cycle
from random import Random
from secrets import token_bytes, token_hex
from ssl import SSLContext
from types import TracebackType
from typing import Any, NamedTuple, Self
from urllib.parse import urlsplit

from zmqim.chat.channels import fault_of_name
from zmqim.chat.codes import MessageFlag, Reason
from zmqim.chat.features.streams.model import SILENCE_FIELD
from zmqim.client import http
from zmqim.client.backend import Backend, has_wrong_direction
from zmqim.client.causes import current_cause
from zmqim.client.core import (
    ClientClosed,
    ClientCore,
    Deliver,
    HangUp,
    Notify,
    Online,
    Resolve,
    ShowInRoom,
    State,
    Stop,
    TokenRefused,
    Transmit,
    WatchRefused,
)
from zmqim.client.events import Event, EventQueue
from zmqim.client.exchanges import NOT_SENT, Exchanges
from zmqim.client.files.calls import send_with_files
from zmqim.client.files.transfer import Progress, Source
from zmqim.client.inbox import Inbox
from zmqim.client.me import Me
from zmqim.client.messages import (
    TEXT_CONTENT,
    Channel,
    Message,
    Payload,
    PiecesWithLanes,
    Sent,
    Stopped,
    check_types,
    payload_bytes,
    reply_payload,
)
from zmqim.client.open_streams import OpenStreams
from zmqim.client.presence import Presence
from zmqim.client.room import Room, RoomCalls
from zmqim.client.room_states import ROOM_TYPE
from zmqim.client.serving import ANSWER_SECONDS_MAX, ANSWERS_MAX, Answerer, Conversations
from zmqim.client.single_answers import Send, answer_once, new_number
from zmqim.client.stream_writer import (
    EVENT_GAP_SECONDS_MAX,
    StreamWriter,
    StreamWriters,
    close_iterator,
)
from zmqim.client.tokens import NoToken, Token, TokenFunction, TokenSource, checked_token
from zmqim.errors import DeadlinePassed, RefusedByServer, UsageError, WireError, ZmqimError
from zmqim.limits import (
    CLIENT_CONNACK_MS_MAX,
    CLIENT_FIRST_CONNACK_MS_MAX,
    CLIENT_OPEN_MS_MAX,
    CLIENT_OUTBOX_MAX,
    EXCHANGE_MESSAGES_MAX,
)
from zmqim.wkproto import packets as wire
from zmqim.wkproto.codec import LATEST_VERSION, ClientCodec
from zmqim.wkproto.crypto import KEY_BYTES
from zmqim.wkproto.packets import Packet, Setting

READ_BYTES = 1 << 16
SCHEME_WITH_TLS = "wkproto+tls"
CLOSE_SECONDS_MAX = 1.0
"""Maximum time for closing a connection. When reached: the client drops the unsent bytes."""
UNCONNECTED_SECONDS_MAX = 10.0
"""Maximum time that a `send` waits for the first call of `connect`. When reached: UsageError."""
FILE_MESSAGE_SECONDS_MAX = 3600.0
"""Maximum time that the message of a stored file waits for a connection, because the server removes
a file whose message does not come. When reached: DeadlinePassed."""


class Endpoint(NamedTuple):
    """A listener of a gateway."""

    host: str
    port: int
    has_tls: bool


def endpoint(address: str) -> Endpoint:
    """Return the parts of ``tcp://host:port`` or ``wkproto+tls://host:port``. Without a scheme the
    address is one without TLS."""
    url = urlsplit(address if "://" in address else f"tcp://{address}")
    try:
        port = url.port
    except ValueError:
        port = None
    known = ("tcp", "wkproto", SCHEME_WITH_TLS)
    if url.scheme not in known or not url.hostname or port is None:
        raise UsageError(f"{address!r} is not a valid address. Example: tcp://127.0.0.1:5100")
    return Endpoint(url.hostname, port, url.scheme == SCHEME_WITH_TLS)


class Client:
    """A user's session with a cluster.

        async with Client("tcp://127.0.0.1:5100", "alice", token, api=api) as alice:
            sent = await alice.send("bob", {"type": 1, "content": "hello"})
            async for message in alice.messages():
                print(message.from_uid, message.text)

    `async with` calls `connect` and `close`.

    - `address` is a `wkproto://` listener, which you may also write as `tcp://`. For failover, give
      several gateways: a list, or one string with commas. For TLS, write `wkproto+tls://`.
    - `token` is a string, or a function that returns one. See "Token renewal" below.
    - `device_flag` is `APP`, `WEB` or `PC`. A user has one registered token for each flag.
    - `device_id` identifies the device. By default it is random.
    - `api` is the address of an HTTP listener that serves `/me/`, or several as for `address`.
      `me`, `serve`, streams, files and missed messages need it.
    - `api_key` is needed only by `history`.
    - `version` is the version of WKProto that the client requests.
    - `ssl_context` has the certificates of a private CA. By default the client trusts the machine's
      certificates, or the file in the environment variable `SSL_CERT_FILE`.
    - `events` turns on the method of that name.
    - `details` also turns on events, and puts each change into its event as `Event.change`. The
      event `message_read` then comes only if the user reads on another device, or if the user's
      message gets its first reader. This also works in large groups.
    - `exchange_messages_max` replaces the server's limit on bots that answer each other. It is at
      most 100, and 0 removes the limit. See `Client.serve`.

    # Reconnects

    A lost connection is not an error. The client reconnects, and tries one address after the other.
    It then resends all unacknowledged messages in order, and the server stores each message once.

    A rejected login is final. So is a DISCONNECT, for example with reason 12 after another login of
    the same device. `send` and the iteration then raise `RefusedByServer`. If `token` is a function
    and the server has rejected the token, the client first tries a new token.

    # Token renewal

    `token` may be a plain or async function. A plain function runs in a thread, so it may block.
    The socket and the HTTP requests share one token. The client calls the function again when the
    JWT has expired, or when the server has rejected the token.

    If the function raises an exception or takes 20 s, the client logs that and retries, as after a
    lost connection. A client that has been online also retries if the function returns an expired
    JWT. Meanwhile a method of `Me` that needs a login raises `ZmqimError`. Any other rejection of a
    new token is final.

    # Iterate over all pushes

    `async for message in client` yields each pushed `Message` once, in order per channel. A bot
    should use `Client.serve` or `Client.messages` instead, which also read missed messages.

    - The pushes include typing indicators, commands and the messages of the user's other devices.
      Skip the user's own messages, or two copies of a bot answer each other forever.
    - A streamed message comes when its stream begins. `Client.events` has the stream's events.
    - The client acknowledges a message only when your code takes it. So a slow program does not
      fill the memory. If it falls too far behind, the server closes the connection.
    - The order holds while fewer than 1,024 messages wait in the client. The server resends further
      messages later, so newer ones can overtake them.
    - Several tasks may iterate over one client. Each message goes to one of them.
    - After `close`, the iteration yields the messages that already wait, and then ends.
    """

    def __init__(
        self,
        address: str | Sequence[str],
        uid: str,
        token: str | TokenFunction,
        *,
        device_flag: int = 0,
        device_id: str = "",
        api: str | Sequence[str] = "",
        api_key: str = "",
        version: int = LATEST_VERSION,
        ssl_context: SSLContext | None = None,
        events: bool = False,
        details: bool = False,
        exchange_messages_max: int | None = None,
    ) -> None:
        addresses = http.addresses_of(address)
        if not addresses:
            raise UsageError("A client needs the address of a gateway.")
        device_id = device_id or token_hex(16)
        check_types(str, uid=uid, device_id=device_id)
        check_types(int, device_flag=device_flag, exchange_messages_max=exchange_messages_max or 0)
        if not 0 <= (exchange_messages_max or 0) <= EXCHANGE_MESSAGES_MAX:
            raise UsageError(f"exchange_messages_max must be from 0 to {EXCHANGE_MESSAGES_MAX}.")
        given = checked_token(token)
        self._tokens = given if isinstance(given, TokenSource) else None
        self._token = Token(given if isinstance(given, str) else "", is_fresh=False)
        """The token of the present connection."""
        self.uid = uid
        """The user of this session."""
        self.logins = 0
        """Number of accepted logins. If it grows, the client may have missed messages."""
        self.me = Me(api, uid, given, device_flag=device_flag, ssl_context=ssl_context)
        """The user's own HTTP requests, such as edit, react and search. They need `api`."""
        self.open_streams = OpenStreams(self._read_again)
        """The streamed messages whose end a reader awaits. Only the client uses this."""
        self._writers = StreamWriters(self.me)
        self._writing: set[str] = set()
        """The client_msg_no of each stream, from before its message is stored."""
        self._exchanges = Exchanges(
            self.me, exchange_messages_max, self._transmit, has_api=bool(api)
        )
        self._inbox: Inbox | None = None
        self._endpoints = [endpoint(one) for one in addresses]
        self._api = api
        self._api_key = api_key
        self._ssl_context = ssl_context
        self._version = version
        random = Random(token_bytes(16))
        self._core = ClientCore(
            uid,
            self._token.text,
            device_flag,
            device_id,
            random,
            wants_events=events,
            wants_details=details,
            renews_token=self._tokens is not None,
        )
        self._events = EventQueue()
        self._watched: dict[str, Room] = {}
        self._capacity = asyncio.Semaphore(CLIENT_OUTBOX_MAX)
        self._answers: dict[int, asyncio.Future[Sent]] = {}
        self._messages: asyncio.Queue[Message | None] = asyncio.Queue()
        """The messages for the application. The core limits their number. None means that the
        client stopped."""
        self._online = asyncio.Event()
        self._error: ZmqimError | None = None
        self._fault = ""
        """The reason why there is no connection, as text for people."""
        self._codec: ClientCodec | None = None
        self._writer: asyncio.StreamWriter | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._task: asyncio.Task[None] | None = None

    # ---- lifetime --------------------------------------------------------------------------------

    async def __aenter__(self) -> Self:
        try:
            await self.connect()
        except asyncio.CancelledError:
            await self.close()  # Python does not call `__aexit__` now.
            raise
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        await self.close()

    async def connect(self, deadline_seconds: float = 10.0) -> None:
        """Return when the server has accepted the login. From then on, the client reconnects by
        itself.

        Raise `RefusedByServer` if the server rejects the login. Raise `DeadlinePassed` if no server
        answers in time. Both errors close the client, so you need a new `Client`.

        The client tries the next address if a connection does not open within 5 s, or if the login
        has no response after 8.5 s. So the default deadline covers one gateway that hangs. Add 9 s
        for each further gateway.

        A cancelled `connect` continues in the background. Call `connect` again to wait for the
        login, or call `close`. A cancelled `async with` closes the client.
        """
        if self._task is None:
            self._task = asyncio.create_task(self._run(), name=f"zmqim client {self.uid}")
        try:
            async with asyncio.timeout(deadline_seconds):
                await self._online.wait()
        except TimeoutError:
            await self.close()
            raise DeadlinePassed(
                f"no login of {self.uid} within {deadline_seconds:g} s: "
                f"{self._fault or 'no answer'}",
                hint="Does the cluster run, and is this the port of a wkproto:// listener? "
                "`zmqim status` shows both.",
            ) from None
        if self._error is not None:
            await self.close()
            raise self._error

    async def close(self) -> None:
        """Close the connection. Open `send` calls raise `ClientClosed`, and iteration ends."""
        try:
            if self._inbox is not None:
                await self._inbox.finish()
        finally:
            await self._shut_down()

    async def _shut_down(self) -> None:
        """Stop the core (the client's state machine), which fails all open sends, and wait for the
        end of the connection task."""
        self._core.stop(ClientClosed(f"the client of {self.uid} was closed"))
        self._perform_effects()
        if self._task is not None:
            self._task.cancel()
            await asyncio.wait([self._task])
            if not self._task.cancelled():
                self._task.result()

    @property
    def is_online(self) -> bool:
        """True if the server has accepted the current connection."""
        return self._core.state is State.ONLINE

    @property
    def is_stopped(self) -> bool:
        """True if the client has ended and does not reconnect."""
        return self._core.state is State.STOPPED

    # ---- messages --------------------------------------------------------------------------------

    async def send(
        self,
        channel_id: str,
        payload: Payload | AsyncIterable[str] | PiecesWithLanes,
        channel_type: int = 1,
        *,
        client_msg_no: str = "",
        red_dot: bool = True,
        no_persist: bool = False,
        sync_once: bool = False,
        expire: int = 0,
        topic: str = "",
        asker: str = "",
        thread: int = 0,
    ) -> Sent:
        """Send a message, and return when the server has acknowledged it.

        - `payload` has at most 64 KiB. A mapping is sent as JSON, and a str or bytes as they are.
          The other SDKs show only JSON, such as the result of `text_payload`.
        - `client_msg_no` makes the send idempotent: the server stores one message for each number.
        - `red_dot` lets the message count as unread, and cause push notifications.
        - `no_persist` sends the message only to online devices, and does not store it.
        - `sync_once` sends a command, which the history leaves out.
        - `expire` hides the message after this number of seconds.
        - `topic` is a free text that receivers find in `Message.topic`.
        - `thread` makes the message a reply to the root with this sequence number. The payload must
          then be a JSON object or a stream.

        Raise `RefusedByServer` if the server rejects the message. Raise `UsageError` if no task
        calls `connect` within 10 s.

        Without a connection, `send` waits for the next one, with no deadline. Up to 1,000 messages
        wait in the outbox, and further calls wait for a place there. To wait less, put
        `asyncio.timeout` around the call. A cancelled message may still have been stored. Send it
        again with the same `client_msg_no` to learn its id and sequence number.

        Inside `serve` or a loop over `messages`, the message counts as an answer. If an exchange
        between bots has ended, `send` sends nothing, and its result has `was_stopped`.

        # Streaming

        An async iterator of str becomes one message that grows, and `send` returns at its end. This
        needs `api`, and the user in `stream_uids` of the topology's `[me]`. The iterator may also
        yield a `Lane`. A stream has at most 1,048,576 characters. In a group, the member `asker`
        may stop the stream.

        - After a stop, `send` closes the iterator at once, and its result has `was_stopped`. A
          block, a mute, a removal or a recall has the same effect at the next event, and the client
          logs the error. If a user deletes the conversation, the stream continues.
        - If the iterator raises an exception, the stream ends with `stream.error` and keeps its
          text. `send` then raises the exception. A cancelled `send` ends the stream with
          `stream.cancel`.
        - The client joins the pieces, and updates a stream at most ten times a second. All its
          streams share half of `calls_per_second` in `[me]`. With the default of 20, each of twenty
          streams grows every 2 s. With 200, each grows five times a second.
        - While the iterator yields nothing, the client sends an empty event every 5 s, even if your
          code blocks the event loop. After 20 s without an event, readers see
          `Message.has_broken_off`.
        - After a temporary error, the client retries an event for 60 s.
        """
        flags = (
            MessageFlag.NO_PERSIST * no_persist
            | MessageFlag.RED_DOT * red_dot
            | MessageFlag.SYNC_ONCE * sync_once
        )

        channel, question = (channel_id, channel_type), self._question()
        is_stored = not (no_persist or sync_once)

        async def submit(content: bytes, setting: int, number: str) -> Sent:
            def submit_as(content: bytes) -> Awaitable[Sent]:
                return self._submit(
                    lambda: self._core.send(
                        self._now(),
                        channel_id,
                        channel_type,
                        content,
                        number,
                        flags=flags,
                        setting=setting | (Setting.TOPIC if topic else 0),
                        expire=expire,
                        topic=topic,
                    )
                )

            if thread:
                content = reply_payload(content, thread)
            try:
                if question is None:
                    return await submit_as(content)
                counts = is_stored and question.channel == channel
                return await self._exchanges.send(
                    question, number, content, submit_as, counts=counts
                )
            except RefusedByServer as error:
                if not client_msg_no or error.reason != Reason.IDEMPOTENCY_CONFLICT:
                    raise
                if first := await self._exchanges.first_payload(channel, number, content):
                    return await submit_as(first)
                raise

        check_types(str, client_msg_no=client_msg_no or "")
        if isinstance(payload, AsyncIterable):
            if not is_stored:
                what = "A stream needs a stored message. Leave out no_persist and sync_once."
                raise UsageError(what)
            return await self._stream(channel, payload, client_msg_no, asker, submit)
        content = payload_bytes(payload)
        sent = await self._numbered(
            channel if is_stored else None,
            client_msg_no,
            lambda number, _: submit(content, 0, number),
        )
        if not sync_once:
            await self._note_sent(channel, sent)
        return sent

    def _question(self) -> Message | None:
        """Return the message that the current task is answering, as in `serve` or `Message.reply`.
        Return None if there is none, or if another client has received it."""
        cause = current_cause()
        message = cause.message if cause else None
        return message if message and message.is_answered_by(self.send) else None

    async def _numbered(
        self,
        channel: Channel | None,
        client_msg_no: str,
        send: Send,
        *,
        is_stream: bool = False,
        has_files: bool = False,
    ) -> Sent:
        """Choose the client_msg_no of a message, by which the server recognizes retries, and call
        `send` with it. `channel` is None for a message that is not in the history.

        The application's own number wins. A message that answers nothing gets a random one. An
        answer in the question's channel can get a number derived from the question, so that a
        restarted bot does not answer twice. Any other answer gets a random number that marks it as
        an answer.
        """
        cause, question = current_cause(), self._question()
        if client_msg_no:
            return await send(client_msg_no, None)
        if cause is None or question is None:
            inbox = self._inbox if is_stream else None
            return await send(inbox.new_stream_number() if inbox else token_hex(16), None)
        if cause.is_once and question.delivery and question.channel == channel:
            is_costly = is_stream or has_files
            return await answer_once(
                self.me, question, send, is_stream=is_stream, is_costly=is_costly
            )
        return await send(new_number(question), None)

    async def _note_sent(self, channel: Channel, sent: Sent) -> None:
        """Tell the inbox (the reader behind `messages` and `serve`) of a message that this client
        has sent, so that its sequence number does not look like a missed message. NOT_SENT stands
        for an answer that was held back."""
        if self._inbox is not None and sent is not NOT_SENT:
            await self._inbox.note_sent(channel, sent.message_seq)

    async def _stream(
        self,
        channel: Channel,
        pieces: PiecesWithLanes,
        client_msg_no: str,
        asker: str,
        submit: Callable[[bytes, int, str], Awaitable[Sent]],
    ) -> Sent:
        """Send an empty message with `submit`, and then stream the text of `pieces` into it. Return
        a `Stopped` if the stream was stopped early.

        `asker` is the member who may stop the stream. `write` gets a `Sent` if an earlier try has
        stored the message already, and then streams into that one. If no stream is written,
        `pieces` is closed unread.
        """
        if not self._api:
            raise UsageError("A stream needs the address of the HTTP API: Client(…, api=…)")
        mode = await self.me.calls.stream_mode()
        empty = {"type": TEXT_CONTENT, "content": "", **({"asker": asker} if asker else {})}
        empty[SILENCE_FIELD] = EVENT_GAP_SECONDS_MAX
        if self._inbox is not None:
            await self._inbox.note_stream(channel)

        is_read = False

        async def write(number: str, sent: Sent | None) -> Sent:
            nonlocal is_read
            if sent is None:
                sent = await submit(payload_bytes(empty), Setting.STREAM, number)
            if sent is NOT_SENT:
                return sent
            target = {
                "channel_id": channel[0],
                "channel_type": channel[1],
                "message_id": sent.message_id,
            }
            is_read = True
            writer = StreamWriter(self._writers, target, needs_snapshots=mode == "snapshots")
            try:
                is_whole = await writer.write(pieces, partial(self._note_sent, channel, sent))
            except RefusedByServer:
                self.me.calls.forget_stream_mode()
                raise
            return sent if is_whole else Stopped(*sent)

        async def write_noted(number: str, sent: Sent | None) -> Sent:
            self._writing.add(number)
            try:
                return await write(number, sent)
            finally:
                self._writing.discard(number)

        sent = await self._numbered(channel, client_msg_no, write_noted, is_stream=True)
        if not is_read:
            await close_iterator(pieces)
        return sent

    async def send_file(
        self,
        channel_id: str,
        file: Source,
        channel_type: int = 1,
        *,
        name: str = "",
        fields: Mapping[str, Any] | None = None,
        client_msg_no: str = "",
        progress: Progress | None = None,
    ) -> Sent:
        """Upload a file, and then send it. This needs `api`, and `[files]` in the topology.

        `fields` go into the payload, such as `{"timeTrad": 7}` for 7 s of audio. If the upload
        fails or is cancelled, the client sends no message. A retry with the same `client_msg_no`,
        file name and size returns the first result. `Backend.upload` has the rules of transfers.

        If the message then waits an hour for a connection, raise `DeadlinePassed`.
        """

        async def send(number: str, _: Sent | None) -> Sent:
            stored = await self.me.upload(
                channel_id, file, channel_type, client_msg_no=number, name=name, progress=progress
            )
            payload = {**stored.payload, **(fields or {})}
            return await self._send_in_time(channel_id, payload, channel_type, number)

        return await self._numbered((channel_id, channel_type), client_msg_no, send, has_files=True)

    async def forward(
        self, channel_id: str, message: Message, channel_type: int = 1, *, client_msg_no: str = ""
    ) -> Sent:
        """Send a copy of a message. Its files outlive a recall of the original. This needs
        `api`."""

        async def send(number: str, _: Sent | None) -> Sent:
            payload = await self.me.copy_payload(
                channel_id, message, channel_type, client_msg_no=number
            )
            return await self._send_in_time(channel_id, payload, channel_type, number)

        return await self._numbered((channel_id, channel_type), client_msg_no, send, has_files=True)

    async def _send_in_time(
        self, channel_id: str, payload: Payload, channel_type: int, number: str
    ) -> Sent:
        """Send the message of uploaded files. Raise DeadlinePassed after FILE_MESSAGE_SECONDS_MAX,
        because the server removes a file whose message does not come."""
        try:
            async with asyncio.timeout(FILE_MESSAGE_SECONDS_MAX):
                return await send_with_files(
                    self.me.calls, self.send, self.me.uid, channel_id, payload, channel_type, number
                )
        except TimeoutError:
            raise DeadlinePassed(
                f"no gateway acknowledged the message within {FILE_MESSAGE_SECONDS_MAX:g} s",
                hint=f"Repeat the call with client_msg_no={number!r}.",
            ) from None

    async def _submit(self, put_into_outbox: Callable[[], int]) -> Sent:
        """Wait for free capacity in the outbox, queue a message, and wait for the server's SENDACK.
        `put_into_outbox` queues it and returns its client_seq. A cancellation removes the message
        from the outbox."""
        async with self._capacity:
            if self._error is not None:
                raise self._error
            client_seq = put_into_outbox()
            answer: asyncio.Future[Sent] = asyncio.get_running_loop().create_future()
            self._answers[client_seq] = answer
            try:
                self._perform_effects()
                if self._task is None:
                    await self._wait_for_connect(answer)
                return await answer
            finally:
                del self._answers[client_seq]
                self._core.withdraw(client_seq)
                answer.cancel()  # Otherwise asyncio logs an error that nobody has awaited.

    async def _wait_for_connect(self, answer: asyncio.Future[Sent]) -> None:
        """Give another task time to call `connect`. Raise UsageError if no task does so."""
        await asyncio.wait([answer], timeout=UNCONNECTED_SECONDS_MAX)
        if self._task is None and not answer.done():
            raise UsageError(
                f"The client of {self.uid} is not connected.",
                hint="Use `async with Client(…) as client`, or `await client.connect()` first.",
            )

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Message:
        """Return the next message and acknowledge it.

        The iteration ends when the client was closed. It raises `RefusedByServer` if the server
        ended the session. A task may begin to iterate before `connect`.
        """
        message = await self._messages.get()
        if message is None:
            self._messages.put_nowait(None)
            if self._error is None or isinstance(self._error, ClientClosed):
                raise StopAsyncIteration
            raise self._error
        self._core.take(message)
        self._perform_effects()
        return message

    def messages(self) -> AsyncIterator[Message]:
        """Yield the stored messages of other users, in order per channel.

        The iterator leaves out messages with `no_persist` or `sync_once`, payloads of `type` 99,
        and deleted messages. Do not also iterate over the client itself.

        Without `api`, the client logs a warning, and yields only pushed messages. With `api`, these
        rules hold:

        - Missed messages come too, after a start and after a reconnect. In a conversation that the
          user has never marked as read, they begin after the user's last own message, or after the
          user joined. Topics and live channels first need `/conversations/activate`.
        - The client marks a message as read when your loop asks for the next one, or closes the
          client. If the bot is killed or cancelled before that, the message comes again at the next
          start. The first message of a channel counts as read once the bot has written there,
          unless the bot streams.
        - A message on which your loop raises an exception does not come again. So it cannot crash
          the bot at each start.
        - Each message costs one request under `/me/`. For more than 20 messages a second, raise
          `calls_per_second` in `[me]`.
        - A streamed message comes when its text is complete, so later messages can overtake it. It
          still comes once after a restart.
        - A stream can come unfinished. If its writer has died, it has `has_broken_off`. After 120 s
          without new text, or if the client already waits for 64 other streams, it has
          `is_streaming`.
        - The client retries failed requests. If they fail for 60 s while the socket works, the loop
          raises the error.
        """
        if self._inbox is None:
            self._inbox = Inbox(
                self, self.send, self._exchanges, self._writing, has_api=bool(self._api)
            )
        return self._inbox

    async def serve(
        self,
        answer: Answerer,
        *,
        answers_max: int = ANSWERS_MAX,
        answer_seconds_max: float = ANSWER_SECONDS_MAX,
    ) -> None:
        """Await `answer(message)` for each message that `messages` would yield, until the client
        stops. This needs `api`.

        A bot should use `serve`. A loop over `messages` makes all users wait for one answer, and
        ends at its first exception. Any user can cause an exception: after a block, `Message.reply`
        raises `RefusedByServer`.

        - Notices such as "Ada added Bob" come too. Most bots skip them with `Message.is_notice`.
        - Conversations run concurrently, and each keeps its order. At most `answers_max` answers
          run at once, and at most 4 for one sender. A long backlog stays on the server.
        - If an answer fails, the client logs the exception, and continues with the next message. It
          cancels an answer after `answer_seconds_max`.
        - A message counts as read when its answer has ended. If you cancel `serve`, it ends the
          open streams, and their questions come again at the next start.
        - `serve` waits out any outage of the server. It raises an error if the server rejects the
          bot itself.

        # One answer after a crash

        A killed bot gets its unfinished question again. The client derives the `client_msg_no` of
        an answer from the question, so it finds the answer of the first try. The next `serve`
        finishes or stops the answers that were left open, so run only one `serve` for a uid.

        | the first try has left | the second try |
        |---|---|
        | a whole message | sends nothing, and returns the `Sent` of that message |
        | a stopped or recalled stream | sends nothing; the result has `was_stopped` |
        | an open stream | replaces its text; a plain answer stops it and follows it |
        | a stream that failed, was cancelled, or was silent for 30 minutes | sends a new message |

        This holds for `Message.reply` to a message of `serve` or `messages`. In `serve` it also
        holds for `send`, `send_file` and `forward` to the question's channel. The client matches
        several answers by their order, so send them in the same order at each try.

        Your code still runs twice. If a message to another channel must not repeat, give it your
        own `client_msg_no`. A stream with your own number stays open, so that you can send it
        again.

        # Bots that answer bots

        Two bots in one group would answer each other forever. So `exchange_messages_max` in the
        topology's `[me]` limits the messages of such an *exchange*. With `defaults`, the limit is
        10. The bots need no entry in the topology.

        - An *answer* is a `Message.reply`, or a send inside `serve` or inside a loop over
          `messages`.
        - Any other message begins a new exchange, such as a person's question or an alert. The
          client never holds back the answers to it. They count as one message for each bot.
        - At the limit, `serve` and `messages` skip the further messages of that exchange. An answer
          that is under way returns `Sent(0, 0)` with `was_stopped`, and the client logs why.
        - No bot sends more than half of the messages. But each bot's first message goes out, so a
          bot that joins late adds one. A program that only reads gets all messages.
        - Messages to other channels always go out. They belong to the exchange, so a loop through
          several channels ends too.

        An answer has the `client_msg_no` `re-ORIGIN-DEPTH-NAME`. `ORIGIN` is the `message_id` of
        the exchange's first message, in hexadecimal. `DEPTH` is 1 in an answer to that message, and
        `NAME` is unique. Another bot takes part only if it writes such numbers, as the JavaScript
        SDK's `Bot` does.

        If you choose the number yourself, the mark goes into the field `exchange` of the payload.
        This needs `api` and a JSON object as payload. Without `api`, a client counts only the
        messages that it has seen since its start. A member who forges marks can shorten an exchange
        between bots, but cannot stop an answer to a person.
        """
        if not self._api:
            raise UsageError("`serve` needs the address of the HTTP API: Client(…, api=…)")
        if self._inbox is not None:
            raise UsageError("This client already has a reader. Call `serve` or `messages`, once.")
        if answers_max < 1 or answer_seconds_max <= 0:
            raise UsageError("answers_max and answer_seconds_max must be above 0.")
        self._inbox = Inbox(
            self, self.send, self._exchanges, self._writing, has_api=True, is_served=True
        )
        await Conversations(self._inbox, answer, answers_max, answer_seconds_max).run()

    async def _read_again(self, message: Message) -> Message | None:
        """Read the present state of a message from the HTTP API, with the API key if there is
        one."""
        calls: Backend = self.me.calls
        if self._api_key:
            calls = Backend(self._api, self._api_key, ssl_context=self._ssl_context)
        return await calls.message(
            self.uid, message.channel_id, message.message_seq, message.channel_type
        )

    def events(self) -> AsyncIterator[Event]:
        """Yield the events of changes, read receipts, presence and streams until the client stops.
        Raise `UsageError` unless the client has `events` or `details`.

            cursor = (await alice.me.changes("bob")).cursor
            async for event in alice.events():
                page = await alice.me.changes("bob", cursor=cursor)
                cursor = page.cursor

        The event `message_updates.ready` means that events may be missing, so call
        `Backend.changes` for all open channels. It comes after each login. If 1,024 events wait
        unread, the client drops them and yields this event instead.
        """
        if not self._core.wants_events:
            raise UsageError("This client gets no events. Create it with events=True.")
        return self._events

    def watch_presence(self, people: Iterable[str] = (), groups: Iterable[str] = ()) -> None:
        """Subscribe to the presence of these people and groups. This replaces the earlier
        subscription, and needs `events`.

        The event `presence.changed` then says that `Client.presence` has an update. A client
        watches at most 200 channels, of which at most 5 are groups.
        """
        if not self._core.wants_events:
            raise UsageError("This client gets no events. Create it with events=True.")
        self._core.watch_presence(people, groups)
        self._perform_effects()

    def presence(self, channel_id: str, channel_type: int = 1) -> Presence | None:
        """Return who is online in a watched channel, or None while the client does not know. With a
        server that pushes no presence, the result stays None."""
        return self._core.watch.rows.get((channel_type, channel_id))

    async def watch(self, channel_id: str, deadline_seconds: float = 10.0) -> Room:
        """Enter a live room, and return it with its newest messages. The client enters again after
        each reconnect.

        The room's messages then come only through the `Room`, and not through `messages` or
        `serve`. A guest without a token logs in with the uid "" and the token "guest", if the room
        allows this.

        Raise `RefusedByServer` if the room is not open for this user. Raise `DeadlinePassed` if the
        entry takes too long.
        """
        check_types(str, channel_id=channel_id)
        if fault := fault_of_name(ROOM_TYPE, channel_id):
            raise UsageError(fault)
        if self._error is not None:
            raise self._error
        if channel_id in self._watched:
            raise UsageError(f"This client already watches {channel_id}.")
        calls = RoomCalls(
            lambda payload: self.send(channel_id, payload, ROOM_TYPE),
            partial(self._react_in_room, channel_id),
            partial(self._leave_room, channel_id),
        )
        room = Room(channel_id, self._core.watch_room(channel_id), calls)
        self._watched[channel_id] = room
        self._perform_effects()
        try:
            async with asyncio.timeout(deadline_seconds):
                if not await room.entered():
                    raise self._error or ClientClosed(f"the watch of {channel_id} has ended")
        except TimeoutError:
            room.leave()
            why = "no answer" if self.is_online else self._fault or "the client is not connected"
            what = f"no entry into {channel_id} within {deadline_seconds:g} s: {why}"
            raise DeadlinePassed(what) from None
        except asyncio.CancelledError:
            room.leave()
            raise
        return room

    def _react_in_room(self, channel_id: str, emoji: str, count: int) -> None:
        self._core.react_in_room(channel_id, emoji, count)
        self._perform_effects()

    def _leave_room(self, channel_id: str) -> None:
        del self._watched[channel_id]
        self._core.leave_room(channel_id)
        self._perform_effects()

    async def history(
        self,
        channel_id: str,
        channel_type: int = 1,
        *,
        start: int = 0,
        end: int = 0,
        limit: int = 50,
        upwards: bool = False,
        thread: int = 0,
        roots_only: bool = False,
    ) -> list[Message]:
        """Return stored messages in ascending order. This needs `api` and `api_key`. Without an API
        key, use `client.me.history`.

        Without `start` and `end`, the page has the newest messages. Otherwise the page begins at
        the sequence number `start`, and goes down to older messages, or `upwards` to newer ones. It
        stops before `end`. The page is empty if `end` lies in the other direction.

        With `thread`, the page has only the replies to this root. `roots_only` leaves replies out.
        """
        if not self._api:
            raise UsageError(
                "`history` needs the address and key of the HTTP API: api=…, api_key=…"
            )
        start, end = int(start or 0), int(end or 0)  # The API also takes "10" for 10, None for 0.
        if has_wrong_direction(start, end, upwards=upwards):
            return []
        backend = Backend(self._api, self._api_key, ssl_context=self._ssl_context)
        page = await backend.history(
            self.uid,
            channel_id,
            channel_type,
            start=start,
            end=end,
            limit=limit,
            upwards=upwards,
            thread=thread,
            roots_only=roots_only,
        )
        return [message.answered_by(self.send) for message in page]

    # ---- the connection --------------------------------------------------------------------------

    def _now(self) -> int:
        """Return the monotonic time in milliseconds."""
        return int(time.monotonic() * 1000)

    async def _run(self) -> None:
        """Connect to one gateway after the other, with a backoff, until the client stops."""
        core = self._core
        try:
            for count, there in enumerate(cycle(self._endpoints), 1):
                await asyncio.sleep(max(0, core.retry_at - self._now()) / 1000)
                # A gateway that hangs must leave `connect` some time for the untried addresses.
                # Two parallel tries would not help, because the later login ends the earlier one.
                hurries = count < len(self._endpoints) and not self._online.is_set()
                connack_ms = CLIENT_FIRST_CONNACK_MS_MAX if hurries else CLIENT_CONNACK_MS_MAX
                try:
                    if self._tokens is not None:
                        self._token = await self._tokens.get()
                        core.token = self._token.text
                    await self._use_connection(there, connack_ms)
                    self._fault = self._fault or "the server closed the connection"
                except NoToken as error:
                    self._fault = error.what
                except (OSError, WireError) as error:
                    why = str(error) or type(error).__name__
                    self._fault = f"{there.host}:{there.port}: {why}"
                if core.state is State.STOPPED:
                    return
                core.lost(self._now())
        finally:
            core.stop(ClientClosed(f"the client of {self.uid} ended"))
            self._perform_effects()

    async def _use_connection(self, there: Endpoint, connack_ms: int) -> None:
        """Open a connection, log in, and pass the server's packets to the core (the client's state
        machine) until the connection ends. The server has `connack_ms` to answer the login. Events
        also go to the readers and writers of streams, and to the limit on bot exchanges."""
        async with asyncio.timeout(CLIENT_OPEN_MS_MAX / 1000):
            tls = (self._ssl_context or True) if there.has_tls else None
            reader, writer = await asyncio.open_connection(there.host, there.port, ssl=tls)
        codec = ClientCodec(token_bytes(KEY_BYTES), self._version)
        self._codec, self._writer, self._fault = codec, writer, ""
        try:
            wall_ms = int(time.time() * 1000)
            self._core.opened(self._now(), wall_ms, codec.client_key, self._version, connack_ms)
            self._perform_effects()
            while self._error is None and (data := await reader.read(READ_BYTES)):
                now = self._now()
                self._core.heard(now)
                for packet in codec.feed(data):
                    self._core.received(now, packet)
                    if isinstance(packet, wire.Event):
                        self.open_streams.note(packet)
                        self._writers.note(packet)
                        self._exchanges.note_event(packet)
                self._perform_effects()
        finally:
            self._codec = self._writer = None
            self._exchanges.note_connection(is_online=False)
            await self._close_connection(there, writer)

    async def _close_connection(self, there: Endpoint, writer: asyncio.StreamWriter) -> None:
        """Close the socket, also if the server does not read or this task is cancelled.

        `writer.close` alone keeps the socket until all bytes are sent. With TLS it also waits for
        the server's answer.
        """
        if not writer.is_closing():  # With TLS, `abort` fails after a second `close`.
            writer.close()
        try:
            with suppress(OSError):
                async with asyncio.timeout(CLOSE_SECONDS_MAX):
                    await writer.wait_closed()
        finally:
            if there.has_tls or writer.transport.get_write_buffer_size():
                writer.transport.abort()

    def _perform_effects(self) -> None:
        """Carry out the actions that the core has queued, and set the timer for its next
        deadline."""
        for effect in self._core.turn():
            match effect:
                case Transmit(packets):
                    self._transmit(packets)
                case Resolve(client_seq, answer):
                    self._resolve(client_seq, answer)
                case Deliver(message):
                    self._exchanges.note_push(message)
                    self._messages.put_nowait(message.answered_by(self.send))
                case Notify(event):
                    self._events.put(event)
                case ShowInRoom(channel_id, news):
                    room = self._watched[channel_id]
                    room.put(news.answered_by(self.send) if isinstance(news, Message) else news)
                    if room.is_over:
                        del self._watched[channel_id]
                case WatchRefused(channel_id, error):
                    reason = "banned" if error.reason == Reason.IN_BLACKLIST else "closed"
                    self._watched.pop(channel_id).refuse(error, reason)
                case Online():
                    self._note_login()
                case TokenRefused(error):
                    if self._tokens is None or not self._tokens.may_renew(self._token):
                        self._core.stop(error)
                        self._perform_effects()
                case HangUp(why):
                    self._fault = why
                    if self._writer is not None:
                        self._writer.transport.abort()
                case Stop(error):
                    self._stop(error)
        self._arm()

    def _note_login(self) -> None:
        """Note an accepted login, and wake up `connect`. The token has now been used, so a later
        rejection of it is a reason to get a new one."""
        if self.logins:  # The gateway may have restarted with new settings.
            self.me.calls.forget_settings()
        if self._tokens is not None:
            self._tokens.note_accepted()
            self._token = self._token._replace(is_fresh=False)
        self._exchanges.note_connection(is_online=True)
        self.logins += 1
        self._online.set()

    def _transmit(self, packets: list[Packet]) -> None:
        """Write packets to the connection, or drop them if it is closed."""
        # The core learns of a broken connection some turns of the loop later. Until then a write
        # raises RuntimeError on uvloop. The core repeats the messages on the next connection.
        if self._writer is not None and self._codec is not None and not self._writer.is_closing():
            self._writer.write(self._codec.encode(packets))

    def _resolve(self, client_seq: int, answer: Sent | ZmqimError) -> None:
        """Let the `send` that waits for `client_seq` return or raise `answer`."""
        future = self._answers.get(client_seq)
        if future is None or future.done():
            return
        if isinstance(answer, ZmqimError):
            future.set_exception(answer)
        else:
            future.set_result(answer)

    def _stop(self, error: ZmqimError) -> None:
        """End all open sends, iterations and room watches, because the client has stopped with
        `error`."""
        self._error = error
        for client_seq in list(self._answers):
            self._resolve(client_seq, error)
        self._events.close()
        while self._watched:
            self._watched.popitem()[1].end(None if isinstance(error, ClientClosed) else error)
        self._messages.put_nowait(None)
        self._online.set()

    def _arm(self) -> None:
        """Set the timer to the core's next deadline."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        at = self._core.next_wake()
        if at is not None:
            delay = max(0, at - self._now()) / 1000
            self._timer = asyncio.get_running_loop().call_later(delay, self._wake)

    def _wake(self) -> None:
        """Let the core check its deadlines when the timer fires, and carry out its actions."""
        self._core.wake(self._now())
        self._perform_effects()
