"""An operator, two admins, a victim and a rude user take turns, and the rules judge each step."""

import base64
from collections import Counter
from random import Random
from typing import NamedTuple

from helpers.moderation.calls import (
    BACKEND_ROUTES,
    ODD_TEXTS,
    OPERATOR_CALLS,
    ROOM,
    SEARCH,
    SEND,
    USER_CALLS,
    USER_ROUTES,
    Scene,
    fields_of,
    request_of,
)
from helpers.moderation.facts import BYSTANDERS, HOSTS, OPERATOR, RUDE, USERS, Fact, Step, facts_of
from helpers.moderation.rules import RULES, Broken
from helpers.moderation.stage import DAY

from zmqim.chat.channels import canonical_channel_id
from zmqim.chat.features.changes.model import ChangesQuery, CountChanges
from zmqim.chat.features.partition.model import Notified
from zmqim.chat.machine.reading import answer
from zmqim.chat.machine.rows.keys import PREFIX_BYTES
from zmqim.chat.notices import EventNotice, decode_pushed
from zmqim.chat.schema.catalog import kind_of_row
from zmqim.chat.schema.row_kinds import Backup
from zmqim.http_api.me.own_calls import WITHOUT_ACCESS_TOKEN
from zmqim.http_api.me.stray_uids import _CALLS_ABOUT_A_GROUP, _TARGET_FIELDS

_CLUSTER = "the cluster"
_GROUPS = (
    ("owner", ["mod"], ["victim", "bad1", "bad2"]),
    ("bad1", ["bad2"], ["victim", "bad3"]),
    ("owner", [], ["victim", "bad1"]),
)
"""The owner, the admins and the other members of each group at the start."""
_FLOODS = (SEND, "/group/add", "/group/create", "/group/mute", "/report/create", "/user/export")


class Message(NamedTuple):
    sender: str
    channel: dict
    group: str
    message_id: str
    number: str
    is_stream: bool
    sequence: int


class World:
    def __init__(self, stage, rules=RULES):
        self.stage = stage
        self.groups, self.messages, self.files = [], [], []
        self.codes = {}
        """The fact of each link by its code."""
        self.steps = []
        self.successes = Counter()
        self._rules = [rule() for rule in rules]
        self._tokens, self._links, self._payloads, self._cursors = {}, {}, {}, {}
        self._purged = set()
        self._reviews = {}
        self._populate()

    def _populate(self):
        self.stage.partition.apply(CountChanges())
        for uid in (*USERS, *BYSTANDERS):
            self._prepare("/user/token", uid=uid, token="secret")
        self._prepare("/channel", **ROOM, open=1, subscribers=list(HOSTS))
        for owner, admins, members in _GROUPS:
            name = f"group {len(self.groups)}"
            group = self._prepare("/group/create", owner=owner, name=name, members=admins + members)
            for uid in admins:
                self._prepare("/group/set_role", **group, uids=[uid], role="admin")
            for uid, asks in ((owner, True), ([*admins, owner][0], False)):
                terms = {"uses_max": 5, "needs_approval": asks}
                self._prepare("/group/link_create", **group, login_uid=uid, **terms)
            for uid, setting in (("victim", 2), ("bad1", 0)):
                self._prepare(SEND, uid, **group, payload=b"hi", client_msg_no=uid, setting=setting)
        self._prepare("/file/upload", **group, from_uid="bad1", client_msg_no="file")
        self._prepare(SEND, "bad1", **group, payload=b"a file", client_msg_no="file")
        for name in self.groups:
            reply = {"payload": b'{"thread":1}', "client_msg_no": "reply", "channel_type": 2}
            self._prepare(SEND, "bad1", channel_id=name, **reply)
            self.stage.wait(20)
        self._observe(Step(_CLUSTER, "start"))
        for uid in USERS:
            self.log_in(uid)
        for uid, message in (("victim", self.messages[1]), ("bad2", self.messages[3])):
            fields = {**message.channel, "message_id": message.message_id, "comment": "rude"}
            self.take(Step(uid, "/report/create", {"reason": "spam", **fields}))
        self.successes.clear()

    def _prepare(self, path, actor=OPERATOR, **fields):
        step = Step(actor, path, fields)
        self._call(step)
        assert step.status == 200, str(step)
        return step.answer

    def take_turn(self, seed):
        """Make the move that `seed` stands for."""
        dice = Random(seed)
        moves = {
            self.user_calls: 70,
            self._operator_calls: 10,
            self._user_names_another: 5,
            self._user_sends_odd_text: 3,
            self._rude_user_floods: 2,
            self._rude_user_starts_anew: 1,
            self._jobs_work: 20 * bool(self.stage.erasing),
            self._time_passes: 1,
            self._gateway_restarts: 1,
        }
        self.stage.wait(5)
        # A mute that has run out in these seconds is no effect of the next call.
        now_ms = self.stage.now_ms
        self.facts = {k: v for k, v in self.facts.items() if k.kind != "mute" or v > now_ms}
        dice.choices(list(moves), moves.values())[0](dice)

    def draw_call(self, dice, path="", actor=""):
        """Return a step in which a user makes a call."""
        path = path or _weighted(dice, USER_CALLS)
        scene = Scene(self, dice, USER_CALLS[path].by, actor)
        return Step(scene.actor, path, request_of(USER_ROUTES.get(path), scene, USER_CALLS[path]))

    def user_calls(self, dice, path=""):
        step = self.draw_call(dice, path)
        if step.path == "/notifications/renew":
            self.take(self.draw_call(dice, "/notifications/register", step.actor))
        self.take(step)
        if dice.random() < 0.1:
            self.take(Step(step.actor, step.path, step.fields))

    def _operator_calls(self, dice):
        path = _weighted(dice, OPERATOR_CALLS)
        scene = Scene(self, dice, OPERATOR_CALLS[path].by)
        fields = request_of(BACKEND_ROUTES[path], scene, OPERATOR_CALLS[path])
        if set(fields.get("uids", ())) <= set(USERS):
            self.take(Step(OPERATOR, path, fields))

    def _user_names_another(self, dice):
        step, name = self.draw_call(dice), dice.choice(("uid", "login_uid"))
        is_filter = (step.path, name) == ("/audit/list", "uid")
        if USER_ROUTES.get(step.path) not in (None, *WITHOUT_ACCESS_TOKEN) and not is_filter:
            step.fields[name] = dice.choice([uid for uid in USERS if uid != step.actor])
            # Beside an explicit target, a call ignores `uid`.
            has_target = step.path in _CALLS_ABOUT_A_GROUP or step.fields.keys() & _TARGET_FIELDS
            step.names_another = name == "login_uid" or not has_target
        self.take(step)

    def _user_sends_odd_text(self, dice):
        step = self.draw_call(dice, dice.choice(list(USER_ROUTES)))
        names = [name for name, value in step.fields.items() if isinstance(value, str)]
        if names := [one for one in fields_of(USER_ROUTES[step.path]) if "cursor" in one] or names:
            step.fields[dice.choice(names)] = dice.choice(ODD_TEXTS)
        self.take(step)

    def _rude_user_floods(self, dice, path="", uid=""):
        """Make one kind of call until it is refused twice, while no time passes."""
        path, uid, refusals = path or dice.choice(_FLOODS), uid or dice.choice(RUDE), 0
        repeated = self.draw_call(dice, path, uid).fields if path == "/group/mute" else None
        for _ in range(9):
            step = self.draw_call(dice, path, uid)
            step.fields = repeated or step.fields
            if path == SEND:
                step.fields |= Scene(self, dice, "anybody").chat_with(dice.choice(BYSTANDERS))
            self.take(step)
            refusals += step.status != 200
            if refusals == 2:
                return

    def _rude_user_starts_anew(self, dice):
        """Use up a limit, erase the account, and go on at another gateway."""
        path, uid = dice.choice(_FLOODS), dice.choice(RUDE)
        self._rude_user_floods(dice, path, uid)
        self.take(Step(uid, "/user/erase"))
        self.take(Step(_CLUSTER, "jobs", {"writes": 1_000}))
        self.take(Step(_CLUSTER, "wait", {"seconds": 60}))
        self._gateway_restarts(dice)
        self._rude_user_floods(dice, path, uid)

    def _jobs_work(self, dice):
        self.take(Step(_CLUSTER, "jobs", {"writes": dice.choice((1, 4, 10, 1_000))}))

    def _time_passes(self, dice):
        self.take(Step(_CLUSTER, "wait", {"seconds": dice.choice((100, 3_600, DAY, 20 * DAY))}))

    def _gateway_restarts(self, dice):
        self.take(Step(_CLUSTER, "restart"))

    def take(self, step):
        """Take a step, and raise `Broken` if it breaks a rule."""
        if step.actor in USERS and step.path != "/login":
            self.log_in(step.actor)
        self.steps.append(step)
        step.before, step.stage = self.facts, self.stage
        if step.actor == _CLUSTER:
            self._work(step)
        else:
            self._call(step)
        self._observe(step)
        try:
            for rule in self._rules:
                rule.judge(step)
        except Broken as broken:
            story = [str(one) for one in self.steps if one.rows or one is step]
            broken.add_note("\n".join(["The steps that changed something:", *story]))
            raise

    def log_in(self, uid):
        """Return an access token. The application gives everybody a new login, at any time."""
        if Fact("token", uid) not in self.facts:
            self.take(Step(OPERATOR, "/user/token", {"uid": uid, "token": "secret"}))
        if uid not in self._tokens:
            self.take(Step(uid, "/login", {"uid": uid, "token": "secret"}))
        return self._tokens.get(uid, "")

    def _work(self, step):
        if step.path == "wait":
            self.stage.wait(**step.fields)
        elif step.path == "restart":
            self.stage.restart_gateway()
        else:
            step.erasing, step.wiping = self.stage.erasing, self._purged & self.stage.erasing
            self.stage.let_jobs_write(**step.fields)
        self._purged &= self.stage.erasing

    def _call(self, step):
        stage, fields, uid = self.stage, step.fields, step.actor
        link = self.codes.get(fields.get("code"))
        if link is not None:
            step.group, step.link = link.place, self._links[link]
        elif fields.get("channel_id") in self.groups:
            step.group = fields["channel_id"]
        step.payload = self._payloads.get(fields.get("message_id"))
        if step.path == SEARCH:
            stage.follow()
        if step.path == SEND:
            step.answer = stage.send(uid, **fields)
            step.status = 200 if step.answer and step.answer.reason == 1 else 403
        elif uid == OPERATOR:
            step.status, step.answer = stage.request(BACKEND_ROUTES[step.path], fields)
        else:
            step.status, step.answer = stage.request(
                USER_ROUTES[step.path], fields, self._tokens.get(uid, ""), reads_slowly=uid in RUDE
            )
        if step.status == 200:
            self.successes[step.path] += uid != OPERATOR
            self._remember(step)
        elif step.status == 401:
            self._tokens.pop(uid, None)

    def _remember(self, step):
        """Keep the ids and codes of an answer for later calls."""
        path, fields, found = step.path, step.fields, step.answer
        if path == SEND:
            self._remember_message(step)
        elif path == "/message/update":
            self._payloads[fields["message_id"]] = fields["payload"]
        elif path == "/login":
            self._tokens[step.actor] = found["access_token"]
        elif path == "/user/token":
            self._tokens.pop(fields["uid"], None)
        elif path == "/channel/info" and not fields["ban"]:
            self._tokens.pop(fields["channel_id"], None)
        elif path == "/group/create":
            step.group = found["channel_id"]
            self.groups = list(dict.fromkeys([*self.groups, step.group]))
        elif path == "/group/link_create":
            self.codes[found["code"]] = Fact("link", step.group, found["link_id"])
        elif path == "/file/upload":
            self.files.append(found["file_id"])
        elif path == "/user/purge":
            self._purged.add(fields["uid"])
        elif (step.actor, path) == (OPERATOR, "/user/erase"):
            step.erasing = step.wiping = {fields["uid"]}

    def _remember_message(self, step):
        fields, message_id = step.fields, str(step.answer.message_id)
        if message_id in self._payloads or fields["channel_id"].startswith(BYSTANDERS):
            return
        self._payloads[message_id] = base64.b64encode(fields["payload"]).decode()
        kind, number = fields["channel_type"], fields["client_msg_no"]
        name = canonical_channel_id(kind, fields["channel_id"], step.actor)
        channel = {"channel_id": name, "channel_type": kind}
        streams = bool(fields.get("setting"))
        sequence = step.answer.message_seq
        self.messages.append(
            Message(step.actor, channel, step.group, message_id, number, streams, sequence)
        )

    def _observe(self, step):
        partition = self.stage.partition
        pushed = [one for _, one in partition.notices if isinstance(one, EventNotice)]
        step.events = [getattr(decode_pushed(one.body), "name", "stream") for one in pushed]
        if partition.notices:
            partition.apply(Notified(len(partition.log)))
            partition.notices.clear()
        partition.state.flush()
        rows = partition.view.changes.items()
        step.rows = {key: body for key, body in rows if _is_lasting(key)}
        partition.turn()
        if step.actor == _CLUSTER or any(b"#moderation" in key for key in step.rows):
            self._reviews = self._read_reviews()
        if step.actor == _CLUSTER or step.rows:
            self.facts = facts_of(self.stage, self.groups) | self._reviews
            self._links |= {fact: one for fact, one in self.facts.items() if fact.kind == "link"}
            step.reset_feeds = [group for group in self.groups if self._is_feed_reset(group)]
        step.after, step.now_ms, step.state = self.facts, self.stage.now_ms, partition.state

    def _read_reviews(self):
        """Return the open reports and the last audit entry, as the operator sees them."""
        reports = self._prepare("/report/list", status="open", limit=100)["reports"]
        entries = self._prepare("/audit/list", limit=1)["entries"]
        facts = {Fact("report", OPERATOR, one["report_id"]): one for one in reports}
        return facts | {Fact("audit", OPERATOR): one["entry_id"] for one in entries}

    def _is_feed_reset(self, group):
        cursor = self._cursors.get(group)
        query = ChangesQuery(2, group, "", cursor, 100)
        page = answer(self.stage.partition.state, query, self.stage.now_ms)
        self._cursors[group] = page.cursor
        return cursor is not None and page.reset


def _weighted(dice, places):
    return dice.choices(list(places), [place.weight for place in places.values()])[0]


def _is_lasting(key):
    """Return False for the rows of bookkeeping, such as the results of recent requests."""
    return kind_of_row(key[PREFIX_BYTES:]).backup in (Backup.COPIED, Backup.CONVERTED)
