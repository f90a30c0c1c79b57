"""A group of an owner, an admin and a member, whose users have all features."""

import json

from helpers.clients.me_rig import ALL_FEATURES, MeRig, outcome

from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.notices import EventNotice, decode_pushed
from zmqim.releases import CURRENT


class GroupRig(MeRig):
    def __init__(self, settings=ALL_FEATURES, release=CURRENT):
        super().__init__(f"me.calls_per_second = 10_000\n{settings}\n")
        self.port.partition.apply(RaiseVersion(release.log_version))
        self._tokens = {}
        self.group = self.done(
            "/group/create", owner="owner", name="Team", members=["admin", "member"]
        )
        self.done("/group/set_role", **self.group, uids=["admin"], role="admin")

    def ask(self, user, path, **fields):
        """Make a call under /me/. It is about the group, unless it names another channel."""
        if user not in self._tokens:
            self._tokens[user] = self.log_in(user)
        return self.call(self._tokens[user], path, **self.group | fields)

    def tries(self, user, path, **fields):
        """Return 200, or the code of the refusal."""
        found = outcome(self.ask(user, path, **fields))
        return found if found == 200 else found[1]

    def link(self, **terms):
        """Let the admin make a link, and return its code."""
        return self.ask("admin", "/group/link_create", **terms).json()["code"]

    def wait(self, seconds):
        """Let time pass without a log entry."""
        partition = self.port.partition
        partition.hlc += seconds * 1_000 << 16
        partition.wall_ms = partition.hlc >> 16

    def roles(self):
        members = self.done("/channel/members", **self.group)["members"]
        return {one["uid"]: one["role"] for one in members}

    def rows(self, user, **fields):
        """Return the user's overview by title."""
        page = self.ask(user, "/conversation/overview", **fields).json()
        return {one["title"]: one for one in page["conversations"]}

    def say(self, user, **payload):
        return self.sent(user, self.group["channel_id"], json.dumps(payload))["message_id"]

    def events(self):
        """Return the name, the kind and the only receiver of each event since the last call."""
        notices = self.port.partition.notices
        events = [decode_pushed(one.body) for _, one in notices if isinstance(one, EventNotice)]
        notices.clear()
        return [(one.name, json.loads(one.body)["kind"], one.only) for one in events]
