"""The people of the test, and all facts about them that the rules look at."""

from dataclasses import dataclass, field
from typing import Any, NamedTuple

from zmqim.chat.codes import ListName
from zmqim.chat.features.controls.model import ControlsQuery
from zmqim.chat.features.groups.rows import group_of
from zmqim.chat.features.joining.model import BARRED, JoinRequestsQuery, LinksQuery
from zmqim.chat.features.members.model import ListQuery, MembersQuery
from zmqim.chat.features.profiles.model import ProfilesQuery
from zmqim.chat.machine.reading import answer

RUDE = ("bad1", "bad2", "bad3")
"""The accounts of the rude user. As the lowest uids, they would inherit groups first."""
USERS = (*RUDE, "mod", "owner", "victim")
BYSTANDERS = tuple(f"passer{number}" for number in range(12))
"""Users who never act, and so stay strangers to everybody."""
HOSTS = ("owner", "mod", "bad1")
"""The members of the live room."""
INVENTED = "invented"
OPERATOR = "the operator"
RANKS = {None: 0, "member": 1, "admin": 2, "owner": 3}


class Fact(NamedTuple):
    kind: str
    place: str
    """The user or the group to which the fact belongs."""
    about: str = ""


@dataclass
class Step:
    """A call, or something that the cluster does by itself, with its effects."""

    actor: str
    path: str
    fields: dict = field(default_factory=dict)
    group: str = ""
    """The group that the call names, also by the code of a link."""
    link: Any = None
    """The link whose code the call has."""
    payload: str | None = None
    """The present content of the message that the call names, in base64."""
    names_another: bool = False
    status: int = 200
    answer: Any = None
    now_ms: int = 0
    before: dict = field(default_factory=dict)
    after: dict = field(default_factory=dict)
    rows: dict = field(default_factory=dict)
    """The rows that the step has stored or deleted."""
    events: list = field(default_factory=list)
    erasing: set = field(default_factory=set)
    """The uids on whose erasure the step may have worked."""
    wiping: set = field(default_factory=set)
    """Those of `erasing` whom the operator erases or purges."""
    reset_feeds: list = field(default_factory=list)
    """The groups whose devices must now read all messages again."""
    state: Any = None
    """The partition, while the rules judge the step."""
    stage: Any = None

    @property
    def changed(self):
        if self.before is self.after:
            return []
        both = self.before | self.after
        return [fact for fact in both if self.before.get(fact) != self.after.get(fact)]

    @property
    def is_user_success(self):
        return self.actor in USERS and self.status == 200

    def had(self, *fact):
        return self.before.get(Fact(*fact))

    def has(self, *fact):
        return self.after.get(Fact(*fact))

    def was_muted(self, group, uid):
        return (self.had("mute", group, uid) or 0) > self.now_ms

    def rank(self, group, uid):
        """Return the rank with which a user could act in a group."""
        is_stopped = self.was_muted(group, uid) or self.had("blacklist", group, uid)
        return 0 if is_stopped else RANKS[self.had("member", group, uid)]

    def __str__(self):
        return f"{self.actor}: {self.path} {self.fields} -> {self.status} {self.answer!s:.120}"


def facts_of(stage, groups):
    """Return the value of each fact that holds."""
    state, now_ms = stage.partition.state, stage.now_ms

    def read(query):
        return answer(state, query, now_ms)

    facts = {}
    for uid, named in zip(USERS, read(ProfilesQuery(list(USERS))).rows, strict=True):
        row = state.users.row(uid, 0)
        facts[Fact("ban", uid)], facts[Fact("send_ban", uid)] = row.ban, row.send_ban
        facts[Fact("token", uid)], facts[Fact("profile", uid)] = row.token_hash, named.profile
        for other in read(ListQuery(1, uid, ListName.DENY)).uids:
            facts[Fact("block", uid, other)] = True
    for group in groups:
        channel, page = state.heads.find(2, group), read(ControlsQuery(2, group, ""))
        row, rules = group_of(state, channel), page.controls
        facts[Fact("closed", group)] = channel.head.disband
        facts[Fact("profile", group)] = row.profile
        facts[Fact("rules", group)] = rules.for_admins, rules.slow_seconds, rules.hides_history
        members = read(MembersQuery(2, group)).uids
        lists = {
            "member": {uid: row.roles.get(uid, "member") for uid in members},
            "mute": page.muted,
            "blacklist": dict.fromkeys(read(ListQuery(2, group, ListName.DENY)).uids, True),
            "bar": {key[1]: True for key, _ in state.rows.scan(BARRED, (channel.chan16,), None)},
            "link": {one.link_id: one for one in read(LinksQuery(2, group, "")).links},
            "request": dict(read(JoinRequestsQuery(2, group, "", "", 100)).requests),
        }
        for kind, values in lists.items():
            facts |= {Fact(kind, group, about): value for about, value in values.items()}
    for uid in read(ListQuery(9, "launch", ListName.DENY)).uids:
        facts[Fact("room_ban", "launch", uid)] = True
    return {fact: value for fact, value in facts.items() if value}
