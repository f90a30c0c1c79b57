"""Puts the names of another tenant into each field of a request or a packet, and judges the result.

Each attempt runs twice from the same rows: with names that exist, and with names that do not.
"""

import json
from typing import NamedTuple

from helpers.tenants.site import NONE, token_of

UIDS = {"uid", "login_uid", "from_uid", "target_uid"}
UID_LISTS = {"uids", "members"}
CHANNEL_LISTS = {"channels", "items"}
IDS = {"code", "link_id", "report_id", "upload_id", "message_id"}
TEXTS = {
    *("access", "app", "auth", "avatar", "client_msg_no", "client_msg_nos", "comment"),
    *("completed_coverage", "cursor", "device_id", "download", "emoji", "event_id", "event_key"),
    *("event_summary_mode", "event_type", "expected_content_epoch", "expected_version", "extra"),
    *("headers", "highlights", "language", "name", "note", "old_auth", "p256dh", "request_id"),
    *("since", "text", "topic", "update_cursor", "visibility", "rights", "If-None-Match"),
    *(
        "Tus-Resumable",
        "Upload-Length",
        "Upload-Offset",
        "Upload-Metadata",
        "client_key",
        "stream_no",
        "sub_no",
        "param",
        "reason",
    ),
    *("header", "setting"),
}
"""The fields whose texts name nothing. They get a uid too, but need not reject it. Add a new field
here only if the server looks nothing up by it. Otherwise give it a case in `changes_of`."""


class Change(NamedTuple):
    """Values for some fields of a request. With `is_name`, the server must reject them."""

    fields: dict
    is_name: bool = True


def changes_of(field, shape, me, them):
    """Return the ways to name the company `them` in a field of a request of the company `me`.
    `shape` is str, list or dict."""
    if field == "channel_id":
        return [Change(one) for one in _channels(me, them)]
    if field in CHANNEL_LISTS:
        own = {"channel_id": me.team, "channel_type": 2}
        return [Change({field: [own, one]}) for one in _channels(me, them)]
    if field in TEXTS:
        # Not bob: without a prefix, that text rightly finds the user's own colleague.
        shapes = {str: them.dan, list: [them.dan], dict: {"uid": them.dan}}
        return [Change({field: shapes[shape]}, False)]
    if field in UIDS:
        return [Change({field: them.bob})]
    if field in UID_LISTS:
        return [Change({field: [them.bob]}), Change({field: [me.dan, them.cid]})]
    if field in IDS:
        return [Change({field: them.ids[field]})]
    if field == "file_id":
        return [Change({field: one}) for one in them.files]
    mention = {"type": 1, "content": "hi", "mention": {"uids": [them.bob]}}
    others = {
        "file_ids": [them.files],
        "removed_file_ids": [them.files],
        "message_ids": [[them.ids["message_id"]]],
        "last_msg_seqs": [f"{them.team}:2:0|{them.bob}:1:0"],
        "payload": [mention, {**mention, "thread": 1}],
        # Who has a push token has the device, and takes it over by design. So try the login token.
        "token": [token_of(them.bob)],
        "old_token": [them.push_token],
    }
    assert field in others, f"The field {field!r} is new. Say here how it can name another tenant."
    return [Change({field: one}, False) for one in others[field]]


def _channels(me, them):
    """Yield each channel of `them`, with the id of its message."""
    for kind, name in them.channels_for(me):
        message_id = them.messages.get((kind, name), "1")
        yield {"channel_type": kind, "channel_id": name, "message_id": message_id}


def faults_of(site, me, them, field, shape, attempt, must_reject=True):
    """Yield a description of each broken promise. `attempt` takes some fields, and returns whether
    the server has rejected them, and all that it has answered."""
    ghost = them.ghost()
    real_ids = [*them.ids.values(), *them.files, them.push_token]
    pairs = zip(
        changes_of(field, shape, me, them), changes_of(field, shape, me, ghost), strict=True
    )
    for real, invented in pairs:
        answers = []
        for change in (real, invented):
            is_rejected, answer = attempt(change.fields)
            what = json.dumps(change.fields)
            if must_reject and change.is_name and not is_rejected:
                yield f"accepts {what}: {answer[:200]}"
            if them.secret in answer:
                yield f"reveals data for {what}: {answer[:200]}"
            if harm := site.harm_to(them):
                yield f"changes or tells something for {what}: {harm[0]}"
            if site.writes or not is_rejected:
                site.reset()
            # An answer may repeat the names of its request.
            for one in (*real_ids, *ghost.ids.values(), *ghost.files, ghost.push_token):
                answer = answer.replace(one, "ID")
            answers.append(answer.replace(NONE, ""))
        if answers[0] != answers[1]:
            yield f"shows that {json.dumps(real.fields)} exists: {answers}"
