"""Walks all endpoints in the OpenAPI document of /me/."""

import json
import re
from io import BytesIO
from typing import NamedTuple
from zipfile import ZipFile

from helpers.moderation.stage import _picture
from helpers.tenants.attempts import faults_of
from helpers.tenants.site import TUS, WEB_PUSH, encoded, token_of

ACTING_FIELDS = ("uid", "login_uid", "from_uid")
"""The document leaves these out where they name the acting user. Each endpoint gets them anyway."""
FINDS_NOTHING = {
    ("/me/user/profiles", "uids"),
    ("/me/message", "message_id"),
    ("/me/group/link_revoke", "link_id"),
}
"""These fields accept another tenant's name, and treat it like an unknown one."""


class Endpoint(NamedTuple):
    method: str
    path: str
    fields: dict
    """For each field: its place, its schema, and whether it is required."""
    takes_bytes: bool

    def __str__(self):
        return f"{self.method} {self.path}"


def endpoints_of(site):
    document = json.loads(site.fetch("", "GET", "/me/docs/openapi.json")[2])
    schemas = document["components"]["schemas"]
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            content = operation.get("requestBody", {}).get("content", {})
            body = content.get("application/json", {}).get("schema", {})
            body = schemas.get(body.get("$ref", "").rpartition("/")[2], body)
            fields = {
                name: ("body", schema, name in body.get("required", ()))
                for name, schema in body.get("properties", {}).items()
            }
            for one in operation.get("parameters", ()):
                fields[one["name"]] = one["in"], one["schema"], one.get("required", False)
            takes_bytes = bool(content) and "application/json" not in content
            yield Endpoint(method.upper(), path, fields, takes_bytes)


def shape_of(schema):
    """Return str, list or dict for a field that can hold a name, or None."""
    for one in schema.get("anyOf", [schema]):
        items = one.get("items", {})
        if "enum" in one or "const" in one or items.get("type") == "integer":
            continue
        if shape := {"string": str, "array": list, "object": dict}.get(one.get("type")):
            return shape
    return dict if "$ref" in str(schema) else None


def own_request(endpoint, me):
    """Return the fields of a request within the company `me`, which must succeed."""
    team = {"channel_id": me.team, "channel_type": 2}
    stream = {"client_msg_no": "2"}
    push = {"token": me.push_token, **WEB_PUSH}
    usual = {
        **team,
        **me.ids,
        **push,
        **TUS,
        **{"channels": [team], "items": [team], "uids": [me.bob], "uid": me.ada},
        **{"file_id": me.files[0], "file_ids": me.files, "client_msg_no": "1"},
        **{"name": "n", "text": "b", "emoji": "👍", "reason": "spam", "outcome": "dismissed"},
        **{"role": "admin", "service": "webpush", "accept": True, "seconds": 60, "thread": 1},
        **{"message_seq": 1, "last_message_seq": 1, "event_id": "2", "event_type": "stream.finish"},
        **{"expected_version": "0", "request_id": "r", "payload": {"content": "new"}},
        **{"Upload-Length": 4, "Upload-Offset": 0},
    }
    special = {
        "/login": {"token": token_of(me.ada)},
        "/notifications/renew": {"old_token": me.push_token, "old_auth": WEB_PUSH["auth"]},
        "/notifications/register": push,
        "/message": {"message_id": me.ids["message_id"]},
        "/messages": {"message_seqs": [1]},
        "/message/event": stream,
        "/message/eventsync": stream,
        "/message/stop": {"message_id": me.ids["stream_id"]},
        "/room/ban": {"channel_id": me.show, "uids": [me.dan]},
        "/room/unban": {"channel_id": me.show, "uids": [me.dan]},
        "/report/create": {"target_uid": me.bob},
        "/report/resolve": team,
        "/audit/list": team,
        "/plugins/wk.plugin.search/usersearch": {"payload": {"content": "secret"}},
        "/file/uploads": team | {"client_msg_no": "4"},
        "/file/uploads/{upload_id}": team | {"client_msg_no": "3"},
    }.get(endpoint.path.removeprefix("/me"), {})
    special = {name: value for name, value in special.items() if name in endpoint.fields}
    required = [name for name, (_, _, is_required) in endpoint.fields.items() if is_required]
    new = set(required) - set(usual) - set(special)
    assert not new, f"{endpoint} needs values for {new}. Add them here."
    return {name: usual[name] for name in required if name not in special} | special


def send(site, uid, endpoint, values):
    """Make a request, and return its status and its text."""
    default = "query" if endpoint.method != "POST" or endpoint.takes_bytes else "body"
    places = {"path": {}, "query": {}, "header": {}, "body": {}}
    for name, value in values.items():
        place, schema, _ = endpoint.fields.get(name, (default, {}, False))
        is_base64 = name == "payload" and shape_of(schema) is str
        places[place][name] = encoded(value) if is_base64 else value
    body = json.dumps(places["body"]).encode() if endpoint.method == "POST" else b""
    if endpoint.method == "PATCH":
        body, places["header"]["Content-Type"] = b"text", "application/offset+octet-stream"
    elif endpoint.takes_bytes:
        body = _picture()
    path = endpoint.path.format(**places["path"])
    status, _, text = site.fetch(
        uid, endpoint.method, path, places["query"], body, places["header"]
    )
    if text.startswith(b"PK"):
        text = _unpacked(text)
    text = re.sub(rb'"cost":\d+', b"", text)  # A search reports its duration.
    return status, f"{status} {text.decode('latin-1')}"


def _unpacked(archive):
    """Return the names and contents in a ZIP file, whose own bytes have the time and hide texts."""
    with ZipFile(BytesIO(archive)) as opened:
        return b"\n".join(name.encode() + b" " + opened.read(name) for name in opened.namelist())


def faults_at(site, me, them, endpoint):
    """Yield a description of each way in which `me.ada` reaches `them` through an endpoint."""
    own = own_request(endpoint, me)
    status, text = send(site, me.ada, endpoint, own)
    site.reset()
    # An unfinished upload has no file yet.
    assert status < 400 or "upload_unfinished" in text, (
        f"{endpoint} needs a working request: {text}"
    )
    shapes = {name: shape_of(schema) for name, (_, schema, _) in endpoint.fields.items()}
    for field, shape in (dict.fromkeys(ACTING_FIELDS, str) | shapes).items():
        must_reject = field in shapes and (endpoint.path, field) not in FINDS_NOTHING

        def attempt(fields, field=field):
            values = {k: v for k, v in fields.items() if k in (*endpoint.fields, field)}
            status, text = send(site, me.ada, endpoint, own | values)
            return status >= 400, text

        for fault in faults_of(site, me, them, field, shape, attempt, must_reject) if shape else ():
            yield f"{endpoint} {fault}"
