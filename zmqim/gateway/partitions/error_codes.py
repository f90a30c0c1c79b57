"""All error codes of the HTTP API, each with its usual status and its cause.

A released code never changes. Each endpoint declares its codes (`HttpRoute.errors`), with the
status where that is not the usual one. The OpenAPI documents and docs/reference/errors.md show the
causes.
"""

from __future__ import annotations

from typing import Final

_REQUESTS: Final = {
    "bad_request": (400, "The request is invalid. `msg` says which field is wrong."),
    "answer_too_large": (400, "The response would be too large. Ask for less in one request."),
    "not_found": (404, "The path, gateway or dead letter does not exist, or search is disabled."),
    "not_built": (404, "zmqim lacks this endpoint of WuKongIM. `msg` says what to use instead."),
    "bench_off": (404, "The listener lacks `bench = true`, which enables /bench/v1."),
    "method_not_allowed": (405, "The path has only the methods in the header `Allow`."),
    "too_large": (413, "The body is too large."),
    "origin_not_allowed": (403, "The listener's `cors_origins` lacks the origin of the preflight."),
    "other_gateway": (400, "`node_id` belongs to another gateway. `hint` says where to ask."),
}
_SERVER: Final = {
    "busy": (400, "A queue or a rate limit of the cluster is full. Retry later."),
    "disk_full": (400, "A storage node is low on disk space and rejects writes. Reads still work."),
    "internal": (500, "zmqim has a bug. The gateway's log has the details."),
    "unavailable": (503, "A part of the cluster is down, overloaded or restarting. Retry."),
    "unknown_outcome": (503, "The change may or may not be stored. Repeat the same request."),
    "not_yet_everywhere": (
        503,
        "The change is stored, but not yet in effect everywhere. A list takes effect by itself. "
        "Repeat an erasure.",
    ),
    "not_ready": (503, "The gateway cannot serve clients yet. `msg` says what is missing."),
}
_AUTHENTICATION: Final = {
    "no_key": (401, "The API key is missing or wrong."),
    "no_scope": (403, "The named API key lacks the scope of the endpoint."),
    "login_failed": (401, "The login token, JWT or old push subscription is wrong or has expired."),
    "no_access_token": (401, "The access token is missing, expired or revoked. Log in again."),
    "guest_only": (403, "The user is a guest, who can only watch live rooms and sign files."),
    "backend_only": (403, "The request acts as another user, or sets a field for backends."),
    "feature_off": (403, "The topology does not enable this endpoint or field. See `hint`."),
    "channel_not_accessible": (403, "The user is not a member of the channel, or lost access."),
    "other_tenant": (
        403,
        "The request mixes two tenants, and `[chat]` has `tenant_separator`.",
    ),
}
_LIMITS_OF_USERS: Final = {
    "too_many_requests": (429, "The user exceeded a rate limit. Wait for `Retry-After` seconds."),
    "limit_reached": (
        429,
        "The user reached the `[public]` quota in `limit`. Wait for `retry_after` seconds. If that "
        "is 0, the request alone exceeds the quota.",
    ),
    "channel_type_closed": (403, "`[public]` does not let users write to this type of channel."),
    "forbidden_word": (403, "The text has a word that the word filter of `[public]` rejects."),
    "unknown_user": (403, "The other user does not exist, and `known_uids_only` is set."),
    "too_many_blocked": (409, "The user has blocked the maximum number of people."),
    "too_many_settings": (409, "The user has pinned or muted the maximum number of conversations."),
}
_SENDING: Final = {
    "not_subscriber": (400, "The sender is not a member of the channel."),
    "in_blacklist": (400, "The sender is on the channel's blacklist, or blocked by the receiver."),
    "not_in_whitelist": (
        400,
        "The sender is not on the channel's or the receiver's whitelist, or only admins may send.",
    ),
    "not_allowed": (
        400,
        "A rule forbids the request, such as the receiver's setting for strangers, slow mode or "
        "the pre-send hook.",
    ),
    "user_deleted": (400, "The receiver's account is deleted, and the uid has no new owner."),
    "banned": (400, "The user or the channel is banned."),
    "send_banned": (400, "The user or the channel has a send ban, or the user is muted."),
    "disbanded": (400, "The channel is disbanded."),
    "channel_disbanded": (409, "The channel is disbanded, so its send ban cannot change."),
    "channel_not_found": (404, "The channel, group or live room does not exist."),
    "idempotency_conflict": (
        409,
        "The `client_msg_no` of the message, or the `request_id` of the edit, was already used for "
        "other content.",
    ),
    "bad_thread": (400, "The root of the reply does not exist, or would outlast the reply."),
    "refused": (
        400,
        "The user is being erased or was just logged out (`reason` 2), or the pre-send hook "
        "rejected the request with its own `reason`.",
    ),
    "system_error": (400, "The pre-send hook gave no usable response in time. Retry later."),
    "bad_channel_id": (400, "The pre-send hook rejected the request with reason 16."),
    "channel_type_not_supported": (400, "The pre-send hook rejected the request with reason 23."),
    "sequence_exhausted": (400, "The pre-send hook rejected the request with reason 29."),
}
_CHANGES: Final = {
    "message_not_found": (404, "The message does not exist in the channel, or is deleted."),
    "not_own_message": (403, "Another user sent the message."),
    "too_late": (403, "The message is older than `edit_seconds` or `recall_seconds` in `[me]`."),
    "version_conflict": (409, "`expected_version` is not the current version. Read it again."),
    "content_epoch_conflict": (409, "A restore changed the content epoch. Read the message again."),
    "message_not_updatable": (422, "Commands cannot change, and streams cannot be edited."),
    "resource_exhausted": (429, "The message has the maximum number of edits."),
    "too_many_reactions": (409, "The message has the maximum number of reactions or emojis."),
    "too_many_pins": (409, "The channel has the maximum number of pinned messages."),
}
_STREAMS: Final = {
    "stream_closed": (400, "The lane or stream has ended. After a stop, `stopped_by` has the uid."),
    "stream_full": (400, "The stream has reached a limit, and accepts only events that end lanes."),
    "too_many_streams": (400, "The channel has the maximum number of open streams."),
    "bad_event": (400, "The event does not fit its lane, for example in its visibility."),
    "bad_payload": (400, "The payload does not fit the type of the event."),
    "event_id_conflict": (400, "The `event_id` was already used for a different event."),
    "needs_snapshot": (
        400,
        "The pre-send hook or the word filter must see the whole text. Use the lane `main`, and "
        "send text only in `stream.snapshot`.",
    ),
    "may_not_stream": (403, "`stream_uids` in `[me]` lacks the user."),
    "may_not_stop": (403, "The user may not stop this stream."),
}
_GROUPS: Final = {
    "role_too_low": (403, "The user's role in the group does not allow this."),
    "group_closed": (403, "The group is disbanded or banned."),
    "muted": (403, "The acting user is muted in the group."),
    "cannot_add": (403, "The user may not add the people whom `msg` lists. Nobody was added."),
    "last_owner": (409, "The group would have no owner."),
    "not_a_member": (409, "A user in the request is not a member of the channel."),
    "group_full": (409, "The group has the maximum number of members, or of owners and admins."),
    "too_many_groups": (429, "The user has created the maximum number of groups for a day."),
    "too_many_muted": (409, "The group has the maximum number of muted users."),
    "too_many_banned": (409, "The hosts of the live room have banned the maximum number of users."),
    "link_not_found": (404, "The link is wrong, revoked, expired or used up, or its group closed."),
    "cannot_join": (403, "The user was declined, removed permanently, or is on the blacklist."),
    "too_many_links": (409, "The group has the maximum number of invite links."),
    "too_many_waiting": (409, "The group has the maximum number of open join requests."),
}
_REPORTS: Final = {
    "report_not_found": (404, "The report does not exist, or has expired."),
    "already_resolved": (409, "The report already has another outcome."),
    "user_erased": (409, "The reporter or the reported user is being erased."),
    "too_many_reports": (429, "The user has filed too many reports. Retry later."),
}
_FILES: Final = {
    "files_off": (404, "The topology has no table `[files]`."),
    "file_not_found": (404, "The file does not exist, or the reader may not see it."),
    "no_file_access": (401, "The file is private. It needs a token or a valid signed URL."),
    "bad_range": (416, "The requested range is outside the file."),
    "file_too_large": (413, "The file exceeds `file_bytes_max`, or another size that `msg` gives."),
    "quota_exceeded": (413, "The user's files would exceed `user_bytes_max`."),
    "too_many_files": (409, "The message or profile has the maximum number of files."),
    "message_gone": (409, "The file's message is deleted or expired, or the upload took too long."),
    "not_a_picture": (400, "The avatar is not a picture that the server can read."),
    "location_not_removed": (400, "The file is too corrupt or too large for `remove_location`."),
    "upload_too_slow": (408, "The upload stalled, or took longer than an hour."),
    "store_full": (507, "The disk for files is full."),
    "upload_not_found": (404, "The resumable upload does not exist any more. Create a new one."),
    "upload_unfinished": (409, "The resumable upload still lacks bytes."),
    "wrong_offset": (409, "`Upload-Offset` is not the number of bytes that the server has."),
    "resuming_off": (
        404,
        "The disk has no room for both the file and its parts. Use /file/upload.",
    ),
    "tus_version": (412, "The request lacks the header `Tus-Resumable: 1.0.0`."),
    "bad_content_type": (415, "`Content-Type` is not `application/offset+octet-stream`."),
}

TOPICS: Final[dict[str, dict[str, tuple[int, str]]]] = {
    "Invalid requests": _REQUESTS,
    "Server and cluster": _SERVER,
    "Authentication and permissions": _AUTHENTICATION,
    "Limits of users": _LIMITS_OF_USERS,
    "Sending messages": _SENDING,
    "Edits, reactions and pins": _CHANGES,
    "Streams": _STREAMS,
    "Groups, invite links and live rooms": _GROUPS,
    "Abuse reports": _REPORTS,
    "Files": _FILES,
    "Notifications": {"notifications_off": (409, "The topology has no table `[notifications]`.")},
}
"""The codes under the headings of docs/reference/errors.md."""
ERROR_CODES: Final = {code: row for codes in TOPICS.values() for code, row in codes.items()}
"""The usual HTTP status and the cause of each code."""
