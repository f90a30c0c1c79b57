"""The marks of mentions follow the present payload of a message."""

import base64
import json

import pytest
from helpers.clients.group_rig import GroupRig
from helpers.clients.me_rig import ALL_FEATURES

from zmqim.releases import V0_7, V0_8

pytestmark = pytest.mark.promise("P11")
ALL, ADMIN, MEMBER = {"all": 1}, {"uids": ["admin"]}, {"uids": ["member", "nobody\0", ""]}


class Team(GroupRig):
    def __init__(self, defaults="0.8", release=V0_8):
        super().__init__(f'defaults = "{defaults}"\n{ALL_FEATURES}', release)
        self._versions = {}

    def write(self, user, mention=None, thread=None):
        answer = self.done(
            "/message/send",
            **self.group,
            from_uid=user,
            header={"red_dot": 1},
            payload=encoded(mention=mention, thread=thread),
        )
        return answer["data"]["message_idstr"]

    def edit(self, user, message_id, mention):
        version = self._versions.get(message_id, 0)
        fields = {"expected_version": str(version), "request_id": str(version)}
        payload = encoded(mention=mention)
        found = self.tries(
            user, "/message/update", message_id=message_id, payload=payload, **fields
        )
        self._versions[message_id] = version + (found == 200)
        return found

    def marks(self):
        return [self.rows(user)["Team"]["mention_seq"] for user in ("admin", "member")]

    def thread_marks(self):
        """Return the mention in the first thread of each user, or None if the user follows none."""
        found = []
        for user in ("admin", "member"):
            threads = self.ask(user, "/thread/list").json()["threads"]
            found.append(threads[0]["mention_seq"] if threads else None)
            badges = self.rows(user)["Team"].get("threads", {})
            assert bool(badges.get("mentioned")) == bool(found[-1])
        return found


def encoded(**payload):
    return base64.b64encode(json.dumps(payload).encode()).decode()


def test_the_mark_follows_each_edit_and_an_earlier_mention_shows_again():
    with Team() as team:
        first, second = team.write("owner"), team.write("owner", ADMIN)
        for message, mention, marks in (
            (first, ALL, [2, 1]),
            (second, MEMBER, [1, 2]),
            (first, None, [0, 2]),
            (second, MEMBER, [0, 2]),
            (second, "no object", [0, 0]),
            (first, ADMIN, [1, 0]),
        ):
            assert (team.edit("owner", message, mention), team.marks()) == (200, marks)
        team.ask("member", "/conversations/clearUnread")
        team.edit("owner", second, ALL)
        assert team.marks() == [2, 0]


@pytest.mark.parametrize(("defaults", "release"), [("0.7", V0_8), ("0.8", V0_7)])
def test_the_rule_needs_the_defaults_and_the_log_version(defaults, release):
    with Team(defaults, release) as team:
        assert team.edit("owner", team.write("owner", ADMIN), MEMBER) == 200
        assert team.marks() == [1, 0]


def test_an_edit_needs_the_right_to_mention_all():
    with Team() as team:
        earlier = team.write("member", ALL)
        team.done("/group/update", **team.group, rights={"mention_all": "admin"})
        later = team.write("member")
        assert team.edit("member", later, ALL) == "role_too_low"
        assert (team.edit("member", earlier, ALL), team.marks()) == (200, [1, 0])


def test_a_mention_of_all_counts_for_the_followers_of_a_thread():
    with Team("0.7") as team:
        team.write("admin")
        replies = [team.write("owner", mention, thread=1) for mention in (ALL, ALL, None)]
        assert (team.thread_marks(), team.marks()) == ([3, None], [0, 0])
        team.ask("owner", "/message/recall", message_id=replies[1])
        assert team.thread_marks() == [2, None]
        team.ask("member", "/thread/follow", thread=1, on=True)
        team.ask("admin", "/thread/read", thread=1, message_seq=2)
        assert team.thread_marks() == [0, 0]


def test_an_edited_reply_adds_only_a_follower_whom_it_newly_mentions():
    with Team() as team:
        team.write("admin")
        reply = team.write("owner", thread=1)
        for mention, marks in (
            (ALL, [2, None]),
            (MEMBER, [0, 2]),
            (None, [0, 0]),
            (MEMBER, [0, 2]),
        ):
            team.edit("owner", reply, mention)
            assert (team.thread_marks(), team.marks()) == (marks, [0, 0])
        team.ask("member", "/thread/follow", thread=1, on=False)
        team.edit("owner", reply, {"uids": ["admin", "member"]})
        assert team.thread_marks() == [2, None]
