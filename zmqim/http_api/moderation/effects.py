"""Says what an audited request did. An entry's `action` is too coarse for that: the end of a ban
and the opening of a room are both a `ban`.

The effects follow from the stored endpoint and details, so older entries have them too.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Final

from zmqim.chat.features.audit.model import Action
from zmqim.chat.features.rooms.model import ROOM_TYPE
from zmqim.http_api.serving.recorder import ENDED

_OF_CALL: Final = {
    "/room/unban": "unban",
    "/channel/blacklist_remove": "unban",
    "/channel/blacklist_remove_all": "unban_all",
    "/channel/blacklist_set": "replace_bans",
    "/channel/clear": "clear",
    "/user/purge": "purge",
}
_OF_FLAG: Final = {
    "ban": ("unban", "ban"),
    "send_ban": ("unmute", "mute"),
    "seconds": ("unmute", "mute"),
    "disband": ("reopen", "disband"),
}
"""For each field of a request, the effects of 0 and of any other value."""
_OF_ROOM_FLAG: Final = _OF_FLAG | {
    "open": ("close_room", "open_room"),
    "watch_without_token": ("exclude_guests", "admit_guests"),
}
"""The same for a live room. Other channels and users ignore these two fields."""


def effects_of(
    action: Action, details: Mapping[str, Any], before: Mapping[str, int] | None
) -> list[str]:
    """Return the effects of an entry. `before` has the channel's or user's earlier flags, if the
    entry has recorded them."""
    known = _OF_ROOM_FLAG if action.channel_type == ROOM_TYPE else _OF_FLAG
    flags = {name: bool(details[name]) for name in known if name in details}
    if not flags:
        effect = _OF_CALL.get(action.call, action.name)
        return [effect, "delete"] if details.get("recall") else [effect]
    if "ban" in flags:
        # /channel and /channel/info set all three flags, also those that the request leaves out.
        old = before or dict.fromkeys(("ban", "send_ban", "disband"), 0)
        if not action.channel_id:
            flags.pop("disband", None)  # A user cannot be disbanded.
        if old.get(ENDED):
            known = known | {"disband": ("recreate", "disband")}
        changed = {name: on for name, on in flags.items() if on != old.get(name)}
        flags = changed or {name: on for name, on in flags.items() if on}
    if not flags:
        return ["configure" if before else "lift_all"]
    return [known[name][on] for name, on in flags.items()]
