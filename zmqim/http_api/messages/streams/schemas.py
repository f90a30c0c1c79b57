"""Requests and responses of the endpoints for streams (WuKongIM v2.2)."""

from __future__ import annotations

from typing import Annotated, Any, Literal

from msgspec import Meta, Struct

from zmqim.base.formats.json_reader import AMOUNT
from zmqim.http_api.calls.schemas import (
    Flag,
    InChannel,
    OptionalText,
    SequenceNumber,
    Text,
    about,
)
from zmqim.limits import EVENTS_PAGE_MAX


class EventRequest(InChannel):
    """Body of /message/event. It specifies the message by `client_msg_no`, `message_id` or both."""

    event_id: Text
    event_type: Annotated[
        Literal[
            "stream.open",
            "stream.delta",
            "stream.snapshot",
            "stream.close",
            "stream.error",
            "stream.cancel",
            "stream.finish",
        ],
        about("The kind of event."),
    ]
    from_uid: Annotated[
        OptionalText, about("The message's sender. Empty: the gateway tries to find the sender.")
    ] = ""
    client_msg_no: OptionalText = ""
    message_id: Annotated[int, Meta(ge=0, le=2**63 - 1)] = 0
    event_key: OptionalText = "main"
    visibility: Literal["", "public", "private", "restricted"] = ""
    occurred_at: Annotated[int, Meta(ge=0, le=2**53)] = 0
    payload: Annotated[
        dict[str, Any] | None, about("The event's content, a JSON object of at most 64 KiB.")
    ] = None
    headers: Annotated[
        dict[str, Any] | None, about("Not supported. The request is rejected unless this is empty.")
    ] = None
    as_client: Annotated[Flag, about("1: apply the channel's rules for clients to the sender.")] = (
        False
    )


class StoredEvent(Struct):
    """The stored event."""

    client_msg_no: str
    event_key: str
    event_id: str
    msg_event_seq: int
    stream_status: Annotated[
        str, about("The lane's status: `open`, `closed`, `error` or `cancelled`.")
    ]
    channel_id: str
    channel_type: int
    from_uid: Annotated[str, about("The message's sender.")]


class EventAnswer(Struct):
    """Response of /message/event."""

    data: StoredEvent
    status: int = 200


class EventSyncRequest(InChannel):
    """Body of /message/eventsync."""

    client_msg_no: Text
    from_uid: Annotated[
        OptionalText, about("The reader, not the sender. Empty: the system account.")
    ] = ""
    event_key: Annotated[OptionalText, about("Only the events of this lane. Empty: all lanes.")] = (
        ""
    )
    from_msg_event_seq: SequenceNumber = 0
    limit: Annotated[
        int, Meta(ge=0, le=EVENTS_PAGE_MAX, extra=AMOUNT), about("Maximum number of events.")
    ] = 200
    include_private: Annotated[
        Flag,
        about("1: also return private lanes, which otherwise only the sender of the message sees."),
    ] = False


class SyncedEvent(Struct):
    """One event of a stream."""

    msg_event_seq: int
    event_id: str
    event_key: str
    event_type: str
    visibility: str
    occurred_at: int
    payload: Annotated[
        dict[str, Any] | None,
        about(
            "The event's content. If the event ended its lane, `snapshot` has the lane's content."
        ),
    ]


class EventSyncData(Struct):
    """A page of events in ascending order."""

    client_msg_no: str
    from_msg_event_seq: Annotated[int, about("As in the request.")]
    next_msg_event_seq: Annotated[int, about("`from_msg_event_seq` for the next page.")]
    more: int
    events: list[SyncedEvent]
    filtered_by_event_key: Annotated[str, about("`event_key` of the request.")]


class EventSyncAnswer(Struct):
    """Response of /message/eventsync."""

    data: EventSyncData
    status: int = 200
