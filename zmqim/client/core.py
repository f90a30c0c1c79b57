"""The client's decisions, without a socket or a clock.

* A message stays in the outbox until the server answers or the application withdraws the message.
  On every new connection the client sends the whole outbox again, in order. The server recognises a
  repeat by its client_msg_no.
* The client acknowledges a message when the application takes it. So the server notices a slow
  application and stops pushing at its own limit.
* After a refused CONNECT or a DISCONNECT the client stops for good. Otherwise two logins could end
  each other for ever. Only a client that can get a new token survives the refusal of its token.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum, auto
from random import Random
from typing import NamedTuple

from lru import LRU

from zmqim.base.backoff import growing_pause
from zmqim.chat.channels import SYSTEM_UID
from zmqim.chat.codes import MessageFlag, Reason
from zmqim.chat.features.allowances.refusal import REFUSED_EVENT, Refusal, refusal_in
from zmqim.client import events
from zmqim.client.messages import Message, Sent, check_types, thread_of_push
from zmqim.client.presence import Watch
from zmqim.client.room_states import ENDED, WATCH_EVENTS, RoomState, RoomStates, reaction_packet
from zmqim.client.tokens import is_guest
from zmqim.errors import RefusedByServer, UsageError, ZmqimError
from zmqim.limits import (
    CLIENT_CONNACK_MS_MAX,
    CLIENT_PING_MS,
    CLIENT_PONG_MS_MAX,
    CLIENT_RECENT_MAX,
    CLIENT_SENDACK_MS_MAX,
    CLIENT_WAITING_MAX,
    PAYLOAD_BYTES_MAX,
)
from zmqim.wkproto.packets import (
    Connack,
    Connect,
    Disconnect,
    Event,
    FromServer,
    Packet,
    Ping,
    Pong,
    Recv,
    Recvack,
    Send,
    Sendack,
    Setting,
    Suback,
)

CLIENT_RETRY_MS_MIN = 250
"""First pause before a client connects again. The pause doubles each time, and a random part of up
to one half is taken off."""
CLIENT_RETRY_MS_MAX = 15_000
"""Maximum pause before a client connects again. When reached: the pause grows no further.
Topic: sdk."""

NAME_BYTES_MAX = 1_024
"""Maximum size of a channel id, a client_msg_no or a topic. Real ones are much shorter, and a frame
is much larger. When reached: `send` raises UsageError."""


class State(Enum):
    """State of the client's connection."""

    OFFLINE = auto()
    """There is no connection. The client is opening one, or will soon."""
    CONNECTING = auto()
    """The client has sent a CONNECT and waits for the CONNACK."""
    ONLINE = auto()
    STOPPED = auto()
    """The client has ended and does not reconnect."""


class ClientClosed(ZmqimError):
    """The program closed the client before a call was done. The server may or may not have stored
    the messages in the outbox."""


class Transmit(NamedTuple):
    """Effect: send these packets."""

    packets: list[Packet]


class Resolve(NamedTuple):
    """Effect: let the `send` with this number return or raise this answer."""

    client_seq: int
    answer: Sent | RefusedByServer


class Deliver(NamedTuple):
    """Effect: queue this message for the application."""

    message: Message


class Notify(NamedTuple):
    """Effect: queue this event for the application."""

    event: events.Event


class ShowInRoom(NamedTuple):
    """Effect: queue this message or event for the reader of a room."""

    channel_id: str
    news: Message | events.Event


class WatchRefused(NamedTuple):
    """Effect: end the watch of this room."""

    channel_id: str
    error: RefusedByServer


class Online(NamedTuple):
    """Effect: the server accepted the CONNECT."""


class HangUp(NamedTuple):
    """Effect: close the connection, then call `lost`."""

    why: str


class TokenRefused(NamedTuple):
    """Effect: get a new token for the next connection, or else `stop` with `error`."""

    error: RefusedByServer


class Stop(NamedTuple):
    """Effect: close the connection and end.

    Every open `send` raises `error`. Iteration over the client raises `error` too, unless the
    application closed the client.
    """

    error: ZmqimError


Effect = (
    Transmit | Resolve | Deliver | Notify | ShowInRoom | WatchRefused | Online | HangUp
    | TokenRefused | Stop
)  # fmt: skip


@dataclass(slots=True)
class _Outgoing:
    packet: Send
    sent_at: int
    """Time in milliseconds at which the packet was last sent or queued."""


def refusal(what: str, reason: int) -> RefusedByServer:
    """Return the error for a refusal with this WKProto reason code."""
    known = {int(member): member.name.lower().replace("_", " ") for member in Reason}
    text = known.get(reason, "unknown")
    hint = ""
    if reason == Reason.AUTH_FAILED:
        hint = _EXPIRED_JWT if "the JWT has expired" in what else _WRONG_TOKEN
    return RefusedByServer(f"{what}: {text} (reason {reason})", reason=reason, hint=hint)


_WRONG_TOKEN = (
    "A user has one token for each device flag: 0 app (the default), 1 web, 2 PC. The backend "
    "stores it with POST /user/token."
)
_EXPIRED_JWT = (
    "Give `Client` a function that returns a new JWT, or a token from POST /user/token, which does "
    "not expire."
)


class ClientCore:
    """The core of one client. `now` is in milliseconds, on a clock that never goes back."""

    def __init__(
        self,
        uid: str,
        token: str,
        device_flag: int,
        device_id: str,
        random: Random,
        *,
        wants_events: bool = False,
        wants_details: bool = False,
        renews_token: bool = False,
    ) -> None:
        self.state = State.OFFLINE
        self.retry_at = 0
        """Earliest time at which the client connects again, while OFFLINE."""
        self.watch = Watch(uid)
        self._rooms = RoomStates()
        self.wants_events = wants_events or wants_details
        self._enable = events.ENABLE_DETAILS if wants_details else events.ENABLE
        self._uid = uid
        self.token = token
        """The token for the next CONNECT."""
        self._renews_token = renews_token
        self._device_flag = device_flag
        self._device_id = device_id
        self._random = random
        self._failures = 0
        self._connack_due = 0
        self._ping_at = 0
        self._pong_due = 0
        self._heard_at = 0
        self._client_seq = 0
        self._outbox: dict[int, _Outgoing] = {}
        self._recent: LRU[int, bool] = LRU(CLIENT_RECENT_MAX)
        """The last CLIENT_RECENT_MAX messages by message id. The value is True if
        the application has taken the message."""
        self._waiting = 0
        self._refusal: Refusal | None = None
        """The explanation of the next SENDACK."""
        self._packets: list[Packet] = []
        self._effects: list[Effect] = []

    @property
    def unanswered(self) -> int:
        """Number of messages in the outbox."""
        return len(self._outbox)

    def turn(self) -> list[Effect]:
        """Return and clear the effects (actions for the I/O code) since the last call, in the order
        in which they must be performed. Queued packets come first."""
        effects, self._effects = self._effects, []
        if self._packets:
            effects.insert(0, Transmit(self._packets))
            self._packets = []
        return effects

    # ---- the connection --------------------------------------------------------------------------

    def opened(
        self,
        now: int,
        wall_ms: int,
        client_key: str,
        version: int,
        connack_ms: int = CLIENT_CONNACK_MS_MAX,
    ) -> None:
        """Send CONNECT on a new connection. The server has `connack_ms` for its answer."""
        self.state = State.CONNECTING
        self._connack_due = now + connack_ms
        connect = Connect(
            version,
            self._device_flag,
            self._device_id,
            self._uid,
            self.token,
            wall_ms,
            client_key,
        )
        self._packets.append(connect)

    def lost(self, now: int) -> None:
        """Plan the next try to connect, after a connection has ended or could not be opened."""
        if self.state is State.STOPPED:
            return
        self.state = State.OFFLINE
        self._packets.clear()
        self.watch.rows.clear()
        pause = growing_pause(self._failures, CLIENT_RETRY_MS_MIN, CLIENT_RETRY_MS_MAX)
        self._failures += 1
        self.retry_at = now + pause - int(self._random.random() * pause / 2)

    def heard(self, now: int) -> None:
        """Note that bytes have arrived. On a slow link a PONG or a SENDACK waits behind them, so
        the time for these answers begins anew."""
        self._heard_at = now
        if self._pong_due:
            self._pong_due = now + CLIENT_PONG_MS_MAX

    def received(self, now: int, packet: FromServer) -> None:
        """Handle a packet from the server. Messages and events of a watched live room go to that
        room. The event REFUSED_EVENT explains the next SENDACK. Other events go to the application
        if it wants events, except the limit on bot exchanges (BOUND)."""
        match packet:
            case Recv() if self._is_of_a_room(packet):
                self._room_message(packet)
            case Recv():
                self._message(packet)
            case Sendack():
                self._answer(packet)
            case Connack():
                self._connack(now, packet)
            case Event() if packet.event_type == REFUSED_EVENT:
                self._refusal = refusal_in(packet.data)
            case Suback():
                self._suback(now, packet)
            case Event() if packet.event_type in WATCH_EVENTS:
                self._room_event(events.event_of(packet))
            case Event() if self.wants_events and packet.event_type != events.BOUND:
                event = events.event_of(packet)
                self.watch.take(event)
                self._effects.append(Notify(event))
            case Pong():
                self._pong_due = 0
            case Disconnect():
                text = f"the server ended the session of {self._uid} ({packet.text})"
                self._refused(refusal(text, packet.reason))
            case _:
                pass

    def wake(self, now: int) -> None:
        """Hang up if a CONNACK, PONG or SENDACK is overdue. Otherwise send a PING or retry the
        subscriptions of live rooms, if that is due. `_pong_due` is 0 while no PONG is awaited."""
        if self.state is State.CONNECTING and now >= self._connack_due:
            self._hang_up("no CONNACK in time")
        elif self.state is State.ONLINE:
            if self._pong_due and now >= self._pong_due:
                self._hang_up("no PONG in time")
            elif self._sendack_due() <= now:
                self._hang_up("no SENDACK in time")
            elif now >= self._ping_at:
                self._packets.append(Ping())
                self._pong_due = now + CLIENT_PONG_MS_MAX
                self._ping_at = now + CLIENT_PING_MS
            elif self._rooms.retry_at is not None and now >= self._rooms.retry_at:
                self._packets += self._rooms.retries()

    def next_wake(self) -> int | None:
        """Return the time at which `wake` must be called next, or None if the client has no
        deadline."""
        if self.state is State.CONNECTING:
            return self._connack_due
        if self.state is State.ONLINE:
            others = self._pong_due, self._sendack_due(), self._rooms.retry_at
            return min([self._ping_at, *filter(None, others)])
        return None

    def watch_presence(self, people: Iterable[str], groups: Iterable[str]) -> None:
        """Subscribe to the online status of these people and groups, on this connection and on each
        later one. This replaces the earlier subscription."""
        self.watch.choose(people, groups)
        if self.state is State.ONLINE:
            self._packets.append(self.watch.packet())

    def stop(self, error: ZmqimError) -> None:
        """Stop the client for good. Open `send` calls raise `error`."""
        if self.state is not State.STOPPED:
            self.state = State.STOPPED
            self._outbox.clear()
            self._rooms.watched.clear()
            self._effects.append(Stop(error))

    def _connack(self, now: int, packet: Connack) -> None:
        """Handle the response to CONNECT. After a successful login, renew the subscriptions and
        resend the outbox."""
        if packet.reason != Reason.SUCCESS:
            self._refused(refusal(f"the server refused the login of {self._uid}", packet.reason))
            return
        if self.state is not State.CONNECTING:
            self._hang_up("an unexpected CONNACK")
            return
        self.state = State.ONLINE
        self._failures = 0
        self._pong_due = 0
        self._ping_at = now + CLIENT_PING_MS
        if self.wants_events:
            self._packets.append(self._enable)
        if self.watch.channels:
            self._packets.append(self.watch.packet())
        self._packets += self._rooms.after_login()
        for outgoing in self._outbox.values():
            outgoing.sent_at = now
            self._packets.append(outgoing.packet)
        self._effects.append(Online())

    def _refused(self, error: RefusedByServer) -> None:
        """Handle a rejected login or a DISCONNECT. If the token was rejected and the client can get
        a new one, only close the connection. Otherwise stop permanently."""
        if not self._renews_token or error.reason != Reason.AUTH_FAILED:
            self.stop(error)
        elif self.state in (State.CONNECTING, State.ONLINE):
            self._hang_up(error.what)
            self._effects.append(TokenRefused(error))

    def _hang_up(self, why: str) -> None:
        """Go offline, drop the unsent packets, and have the connection closed for the reason
        `why`."""
        self.state = State.OFFLINE
        self._packets.clear()
        self._effects.append(HangUp(why))

    # ---- sending ---------------------------------------------------------------------------------

    def send(
        self,
        now: int,
        channel_id: str,
        channel_type: int,
        payload: bytes,
        client_msg_no: str,
        *,
        flags: int = 0,
        setting: int = 0,
        expire: int = 0,
        topic: str = "",
    ) -> int:
        """Put a message into the outbox. Return the number that its `Resolve` will have.

        Raise `UsageError` for a value that is too large or out of range, and TypeError for a wrong
        type.
        """
        check_types(str, channel_id=channel_id, client_msg_no=client_msg_no, topic=topic)
        check_types(int, channel_type=channel_type, expire=expire)
        assert self.state is not State.STOPPED, "send on a stopped client"
        if len(payload) > PAYLOAD_BYTES_MAX:
            raise UsageError(
                f"The payload has {len(payload):,} bytes. The maximum is {PAYLOAD_BYTES_MAX:,}."
            )
        if max(len(text.encode()) for text in (channel_id, client_msg_no, topic)) > NAME_BYTES_MAX:
            raise UsageError(
                f"The channel id, client_msg_no or topic has more than {NAME_BYTES_MAX:,} bytes."
            )
        if not 0 <= channel_type <= 0xFF or not 0 <= expire <= 0xFFFF_FFFF:
            raise UsageError(
                f"The channel type {channel_type} must fit into 8 bits, expire {expire} into 32."
            )
        self._client_seq = self._client_seq % 0xFFFF_FFFF + 1
        packet = Send(
            self._client_seq,
            client_msg_no,
            channel_id,
            channel_type,
            payload,
            setting,
            flags,
            expire,
            topic,
        )
        self._outbox[self._client_seq] = _Outgoing(packet, now)
        if self.state is State.ONLINE:
            self._packets.append(packet)
        return self._client_seq

    def withdraw(self, client_seq: int) -> None:
        """Remove a message from the outbox. The server may have stored the message."""
        self._outbox.pop(client_seq, None)

    def _answer(self, packet: Sendack) -> None:
        """Handle a SENDACK: remove the message from the outbox, and resolve its `send`. An event
        just before the SENDACK can explain a rejection."""
        outgoing = self._outbox.pop(packet.client_seq, None)
        why, self._refusal = self._refusal, None
        if outgoing is None:
            return
        answer: Sent | RefusedByServer
        if packet.reason == Reason.SUCCESS:
            answer = Sent(packet.message_id, packet.message_seq)
        else:
            what = f"the server refused a message to {outgoing.packet.channel_id}"
            answer = refusal(what, packet.reason)
            if why is not None and why.client_seq == packet.client_seq:
                answer = RefusedByServer(
                    f"{what}: {why.msg}",
                    reason=why.reason,
                    hint=why.hint,
                    code=why.code,
                    retry_after=why.retry_after,
                )
        self._effects.append(Resolve(packet.client_seq, answer))

    def _sendack_due(self) -> int:
        """Return the deadline for the SENDACK of the oldest message in the outbox."""
        for outgoing in self._outbox.values():
            return max(outgoing.sent_at, self._heard_at) + CLIENT_SENDACK_MS_MAX
        return self._ping_at + CLIENT_PING_MS  # Nothing is due before the next PING.

    # ---- live rooms ------------------------------------------------------------------------------

    def watch_room(self, channel_id: str) -> RoomState:
        """Subscribe to a room on this connection and on each later one."""
        state = self._rooms.watched[channel_id] = RoomState()
        if self.state is State.ONLINE:
            self._packets.append(self._rooms.request(channel_id))
        return state

    def leave_room(self, channel_id: str) -> None:
        """Stop watching a live room, and unsubscribe if the client is online."""
        if self._rooms.watched.pop(channel_id, None) and self.state is State.ONLINE:
            self._packets.append(self._rooms.request(channel_id))

    def react_in_room(self, channel_id: str, emoji: str, count: int) -> None:
        """Send `count` reactions with `emoji` to a live room's broadcast, if the client is
        online."""
        if self.state is State.ONLINE:
            self._packets.append(reaction_packet(channel_id, emoji, count))

    def _suback(self, now: int, packet: Suback) -> None:
        """Handle the response to a subscription to a live room. If the server has rejected it
        permanently, end the watch with an error."""
        if self._rooms.is_refusal(now, packet, is_guest=is_guest(self._uid, self.token)):
            error = refusal(f"the server refused the watch of {packet.channel_id}", packet.reason)
            self._effects.append(WatchRefused(packet.channel_id, error))

    def _is_of_a_room(self, packet: Recv) -> bool:
        """Return True if a pushed message belongs to a watched live room. A command (SYNC_ONCE) is
        delivered like any other message."""
        is_command = packet.flags & MessageFlag.SYNC_ONCE
        return self._rooms.owns(packet.channel_id, packet.channel_type) and not is_command

    def _room_message(self, packet: Recv) -> None:
        """Pass a pushed message to its live room, unless it is a duplicate. A mere viewer sends no
        RECVACK."""
        state, message = self._rooms.current(packet.channel_id), _message_of(packet)
        if state is None or state.is_host:  # A host may get the push as a member.
            self._acknowledge(packet.message_id, packet.message_seq, packet.flags)
        if state is not None and state.add(message):
            self._effects.append(ShowInRoom(packet.channel_id, message))

    def _room_event(self, event: events.Event) -> None:
        """Apply an event to its watched live room, and pass it to the room's reader. `room.ended`
        ends the watch. Ignore the event unless the server has accepted the watch."""
        if state := self._rooms.current(event.channel_id):
            state.take(event)
            if event.name == ENDED:
                del self._rooms.watched[event.channel_id]
            self._effects.append(ShowInRoom(event.channel_id, event))

    # ---- receiving -------------------------------------------------------------------------------

    def take(self, message: Message) -> None:
        """Note that the application has taken a message. Acknowledge the message if the client is
        online."""
        self._waiting -= 1
        if message.message_id in self._recent:
            self._recent[message.message_id] = True
        if self.state is State.ONLINE:
            self._acknowledge(message.message_id, message.message_seq, message.flags)

    def _message(self, packet: Recv) -> None:
        """Queue a pushed message for the application. Drop a duplicate, and acknowledge it again if
        the application has taken it. If the queue is full, drop the message without a RECVACK."""
        taken = self._recent.get(packet.message_id)
        if taken:
            self._acknowledge(packet.message_id, packet.message_seq, packet.flags)
        if taken is not None or self._waiting >= CLIENT_WAITING_MAX:
            return
        self._waiting += 1
        self._recent[packet.message_id] = False
        self._effects.append(Deliver(_message_of(packet)))

    def _acknowledge(self, message_id: int, message_seq: int, flags: int) -> None:
        self._packets.append(Recvack(message_id, message_seq, flags))


def _message_of(packet: Recv) -> Message:
    """Return a RECV packet as a `Message`. The server sends an empty name for the system account.
    Only a stored message, which has a sequence number, can have a stream."""
    return Message(
        packet.message_id,
        packet.message_seq,
        packet.from_uid or SYSTEM_UID,
        packet.channel_id or SYSTEM_UID,
        packet.channel_type,
        packet.payload,
        packet.timestamp,
        packet.client_msg_no,
        packet.flags,
        packet.setting,
        packet.topic,
        packet.expire,
        is_streaming=bool(packet.setting & Setting.STREAM and packet.message_seq),
        thread_seq=thread_of_push(packet.payload, packet.setting),
    )
