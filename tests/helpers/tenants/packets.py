"""Walks all packets that a client can send, through the real codecs of both socket protocols."""

import json
from itertools import count
from typing import ClassVar, get_args

from helpers.cores.gateway_rig import to_client
from helpers.tenants.attempts import faults_of
from helpers.tenants.site import token_of
from msgspec import inspect

from zmqim.gateway.event_catalog import CLIENT_EVENTS
from zmqim.gateway.jsonrpc.codec import JsonRpcServerCodec
from zmqim.gateway.jsonrpc.method_schemas import METHODS, Form
from zmqim.wkproto.codec import ENTROPY_BYTES, ClientCodec, WkProtoServerCodec
from zmqim.wkproto.crypto import KEY_BYTES
from zmqim.wkproto.packets import BadSend, Event, FromClient

_SESSIONS = count(1_000)
NO_ANSWER = {"Recvack", "recvack", "room.react", "Disconnect", "disconnect", "unsubscribe"}
"""The server rejects none of these, because they have no answer or only end something."""


class Connection:
    """A session at the site's gateway."""

    def __init__(self, site):
        self._site, self._session = site, next(_SESSIONS)
        site.gateway.accept(self._session)

    def _exchange(self, packets):
        """Give packets to the gateway, and return all that it answers within two seconds."""
        gateway, effects = self._site.gateway, []
        gateway.packets(self._session, *packets)
        for ms in (0, 200, 1_800):
            effects += gateway.advance(ms) if ms else []
            effects += self._site.answer_gateway()
        return to_client(effects, self._session)


class Binary(Connection):
    """Speaks WKProto."""

    CONNECT, SEND, SUBSCRIBE = "Connect", "Send", "Sub"
    KINDS: ClassVar = {
        one.__name__: one for one in get_args(FromClient) if one not in (BadSend, Event)
    }
    """Only the server's codec makes a `BadSend`. Events count by their types."""

    def __init__(self, site):
        super().__init__(site)
        self._client = ClientCodec(bytes(range(KEY_BYTES)))
        self._server = WkProtoServerCodec(bytes(range(ENTROPY_BYTES)))

    def put(self, name, values):
        """Send a packet or an event. Return whether it was rejected, and the answers' text."""
        if name in CLIENT_EVENTS:
            packet = Event("1", name, 0, json.dumps(values).encode())
        else:
            if name == "Connect":
                values = {**values, "client_key": self._client.client_key}
            if name == "Send":
                values = {**values, "payload": json.dumps(values["payload"]).encode()}
            if name == "Recvack":
                values = {**values, "message_id": int(values["message_id"])}
            packet = self.KINDS[name](**values)
        answers = self._exchange(self._server.feed(self._client.encode([packet])))
        answers = self._client.feed(self._server.encode(answers))
        said = [one.data.decode() if isinstance(one, Event) else repr(one) for one in answers]
        is_rejected = any(getattr(one, "reason", 1) != 1 for one in answers)
        return is_rejected or '"error"' in str(said), " ".join(said)


class Json(Connection):
    """Speaks JSON-RPC."""

    CONNECT, SEND, SUBSCRIBE = "connect", "send", "subscribe"
    KINDS: ClassVar = {
        one.name: one.params for one in METHODS if one.form is not Form.PUSH and one.name != "event"
    }

    def __init__(self, site):
        super().__init__(site)
        self._server = JsonRpcServerCodec()

    def put(self, name, values):
        """Send a request or an event. Return whether it was rejected, and the answers' text."""
        if name in CLIENT_EVENTS:
            name, values = "event", {"type": name, "data": values}
        taken = self._server.take(
            json.dumps({"id": "1", "method": name, "params": values}).encode()
        )
        answers = self._exchange([taken.packet] if taken.packet else [])
        said = b" ".join([taken.answer, *map(self._server.text_of, answers)]).decode()
        return "error" in said, said


def fields_of(kind):
    """Return the shape of each field of a packet's class: str, list, dict, or None."""
    if kind is None:
        return {}
    if not hasattr(kind, "__struct_fields__"):  # The frequent packets are plain classes.
        types = kind.__init__.__annotations__
        shapes = {name: str if types[name] in ("str", "bytes") else None for name in kind.__slots__}
        return shapes | {name: str for name in shapes if name == "message_id"}
    return {one.name: _shape_of(one.type) for one in inspect.type_info(kind).fields}


def _shape_of(kind):
    if isinstance(kind, inspect.Metadata):
        return _shape_of(kind.type)
    if isinstance(kind, inspect.UnionType):
        return next(filter(None, map(_shape_of, kind.types)), None)
    shapes = {inspect.StrType: str, inspect.ListType: list, inspect.DictType: dict}
    return (shapes | {inspect.AnyType: dict, inspect.CustomType: dict}).get(type(kind))


def own_packet(name, shapes, me):
    """Return the fields of a packet within the company `me`, which must succeed."""
    is_for_room = name.lower() in ("sub", "subscribe", "unsubscribe", "room.react")
    channel = {"channel_type": 9 if is_for_room else 2}
    channel["channel_id"] = me.show if is_for_room else me.team
    usual = {
        **channel,
        **{
            "uid": me.ada,
            "token": token_of(me.ada),
            "version": 5,
            "device_flag": 0,
            "device_id": "d",
        },
        **{"client_timestamp": 0, "client_key": "", "client_seq": 1, "client_msg_no": "new"},
        **{"payload": {"content": "hi"}, "sub_no": "1", "action": 0, "channels": [channel]},
        **{"message_id": me.ids["message_id"], "message_seq": 1, "read_seq": 1, "emoji": "👍"},
        **{"enabled": True, "track": True},
    }
    usual |= {"reason": 1} if name == "Disconnect" else {}
    return {field: usual[field] for field in shapes if field in usual}


def logged_in(site, protocol, uid, token=None):
    """Return a connection of a user, or with a guest's `token` of a guest."""
    connection = protocol(site)
    fields = own_packet("", fields_of(protocol.KINDS[protocol.CONNECT]), site.acme)
    fields |= {"uid": uid, "token": token or token_of(uid)}
    is_rejected, text = connection.put(protocol.CONNECT, fields)
    assert not is_rejected, text
    return connection


def faults_in(site, me, them, protocol):
    """Yield a description of each way in which `me.ada` reaches `them` with a packet."""
    for name, kind in (protocol.KINDS | CLIENT_EVENTS).items():
        shapes = fields_of(kind)
        own = own_packet(name, shapes, me)

        def attempt(fields, name=name, shapes=shapes, own=own):
            values = own | {field: value for field, value in fields.items() if field in shapes}
            site.reset()
            if name != protocol.CONNECT:
                return logged_in(site, protocol, me.ada).put(name, values)
            return protocol(site).put(name, values)

        is_rejected, text = attempt({})
        assert not is_rejected, f"{name} needs a working packet: {text}"
        for field, shape in shapes.items():
            found = faults_of(site, me, them, field, shape, attempt, name not in NO_ANSWER)
            for fault in found if shape else ():
                yield f"{name} {fault}"
