"""The real planner and sender on one partition, beside the calls of the HTTP API."""

import asyncio
import base64
import json
import time
from contextlib import suppress
from dataclasses import replace

import pytest
from helpers.clients.me_rig import ALL_FEATURES, MeRig
from helpers.cores.http_rig import TOPOLOGY

from zmqim.bus.messages import OutcomeCode
from zmqim.chat.channels import canonical_channel_id
from zmqim.chat.codes import MessageFlag
from zmqim.chat.features.followers.model import Follow
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.features.reminders.model import (
    PLAN,
    PLAN_DUE,
    REMINDED,
    REMINDER_ITEMS_MAX,
    REMINDERS,
    ChangePlan,
    Missed,
    Plan,
    ReminderSpan,
)
from zmqim.chat.operations import SendMessage, SetUser
from zmqim.chat.schema.catalog import OPERATIONS
from zmqim.errors import TopologyError
from zmqim.gateway.application.http_post import PostResult, PostVerdict
from zmqim.gateway.jobs.reminders import plans, tools
from zmqim.gateway.jobs.reminders.planner import Planner, _NewMessages
from zmqim.gateway.jobs.reminders.sender import Sender
from zmqim.gateway.jobs.reminders.tools import Tools
from zmqim.gateway.webhooks.recipients import Unanswered
from zmqim.node.changes.change_descriptions import plan_of
from zmqim.releases import V0_8, V0_9
from zmqim.topology import parse

HOOK = '{ url = "webhook://127.0.0.1:9/", name = "mail", signed = false, events = ["user.unread"] }'
HOOKED = TOPOLOGY.replace('"http://127.0.0.1:5001",', f'"http://127.0.0.1:5001", {HOOK},')
TEAM = {"channel_id": "team", "channel_type": 2}


def parsed(text):
    return parse(text, "reminders.toml", api_key_given=True)


class ReminderRig(MeRig):
    def __init__(self):
        super().__init__()
        settings = f'defaults = "0.8"\n{ALL_FEATURES}chat.threads = true\n'
        self.port.context.topology = parsed(f"{settings}{HOOKED}[reminders]\nmembers_max = 3\n")
        self.restart()
        self.port.partition.apply(RaiseVersion(V0_8.log_version))
        self.posts, self.verdict, self.ahead_ms = [], PostVerdict(PostResult.YES), 0
        self.done("/channel", **TEAM, subscribers=["ann", "bob"])

    def _tools(self):
        async def post(event, body):
            self.posts.append(json.loads(body))
            return self.verdict

        return Tools(self.port, "mail", post, lambda: int(time.time() * 1_000) + self.ahead_ms)

    def say(self, text, sender="ann", content=None, channel=TEAM, **more):
        """Send a message to the team, and plan its reminders."""
        body = json.dumps({"type": 1, "content": text, **(content or {})}).encode()
        fields = {"header": {"red_dot": 1}, "payload": base64.b64encode(body).decode(), **more}
        sent = self.done("/message/send", from_uid=sender, **channel, **fields)
        state = self.port.partition.state
        kind = channel["channel_type"]
        name = kind, canonical_channel_id(kind, channel["channel_id"], sender)
        log = state.heads.find(*name)

        async def plan():
            planner = Planner(self._tools(), 0)
            planner._note(state.messages.get(log, log.head.last_sequence))
            assert await planner._plan_channels([name])

        asyncio.run(plan())
        return sent["data"]

    def wait_and_send(self):
        self.ahead_ms += 700_000
        self.posts.clear()

        async def send():
            await Sender(self._tools(), 0).step()

        asyncio.run(send())
        return {
            post["uid"]: [one["text"] for one in post["conversations"][0]["messages"]]
            for post in self.posts
        }

    def trace(self, sent):
        found = self.done("/cluster/message", **TEAM, message_id=sent["message_id"])
        return [(one["uid"], one["state"]) for one in found["reminders"]]

    def row_counts(self):
        rows = self.port.partition.state.rows
        return [len(rows.scan(kind, (), None)) for kind in (PLAN, PLAN_DUE, REMINDED)]


def test_the_trace_follows_a_reminder_and_an_erasure_deletes_its_rows():
    rig = ReminderRig()
    sent = rig.say("hello")
    assert rig.trace(sent) == [("bob", "planned")]
    rig.verdict = PostVerdict(PostResult.LATER, "HTTP status 500")
    rig.wait_and_send()
    assert rig.trace(sent) == [("bob", "retrying")]
    rig.verdict = PostVerdict(PostResult.YES)
    assert rig.wait_and_send() == {"bob": ["hello"]}
    assert rig.trace(sent) == [("bob", "sent")]
    assert rig.trace(rig.say("again")) == [("bob", "none")]
    rig.done("/conversations/clearUnread", uid="bob", **TEAM)
    rig.say("after the read")
    assert rig.row_counts() == [1, 1, 1]
    rig.done("/user/erase", uid="bob")
    rig.port.partition.apply(ChangePlan("bob", Plan(0, 1, [ReminderSpan(2, "team", 1, 0, 1)])))
    assert rig.row_counts() == [0, 0, 0]


@pytest.mark.parametrize(("taken", "tries"), [(PostResult.NEVER, 1), (PostResult.REFUSED, 3)])
def test_a_reminder_that_the_application_never_accepts_is_dropped(taken, tries, monkeypatch):
    monkeypatch.setattr(plans, "REMINDER_TRIES_MAX", 3)
    rig = ReminderRig()
    rig.say("hello")
    rig.verdict = PostVerdict(taken, "HTTP status 4xx")
    assert sum(len(rig.wait_and_send()) for _ in range(5)) == tries
    assert (rig.row_counts(), rig.port.counters()["reminders_dropped"]) == ([0, 0, 0], 1)


def test_a_reminder_has_the_present_text_the_names_and_the_answer_of_a_stream():
    rig = ReminderRig()
    rig.done("/user/profile_set", uid="ann", name="Ann")
    first = rig.say("frist")
    rig.say("", is_stream=1, setting=2, client_msg_no="answer")
    event = {"event_id": "1", "event_type": "stream.delta", "client_msg_no": "answer"}
    rig.done(
        "/message/event", **TEAM, from_uid="ann", **event, payload={"kind": "text", "delta": "42"}
    )
    edited = base64.b64encode(b'{"type":1,"content":"first"}').decode()
    rig.done(
        "/message/update",
        **TEAM,
        expected_version=0,
        request_id="1",
        login_uid="ann",
        message_id=first["message_id"],
        payload=edited,
    )
    assert rig.wait_and_send() == {"bob": ["first", "42"]}
    assert rig.posts[0]["conversations"][0]["messages"][0]["from_name"] == "Ann"


def test_the_messages_of_a_banned_sender_do_not_hide_an_earlier_question():
    rig = ReminderRig()
    rig.done("/channel/subscriber_add", **TEAM, subscribers=["spammer"])
    rig.say("question")
    for number in range(6):
        spam = SendMessage(2, "team", "spammer", str(number), b"spam", 0, int(MessageFlag.RED_DOT))
        rig.port.partition.apply(spam)
    rig.port.partition.apply(SetUser("spammer", ban=True, send_ban=False))
    assert rig.wait_and_send() == {"bob": ["question"]}


def test_a_block_after_the_message_ends_the_reminder_of_a_chat_of_two():
    rig = ReminderRig()
    for uid in ("bob", "cy"):
        rig.say("hello", channel={"channel_id": uid, "channel_type": 1})
    rig.done("/user/block", uid="bob", uids=["ann"], on=True)
    assert rig.wait_and_send() == {"cy": ["hello"]}


def test_the_next_group_with_an_id_reminds_anew_and_only_of_its_own_messages():
    rig = ReminderRig()
    rig.say("reminded")
    assert rig.wait_and_send() == {"bob": ["reminded"]}
    rig.done("/channel/subscriber_add", **TEAM, subscribers=["cy"])
    rig.say("planned")
    rig.done("/channel/delete", **TEAM)
    rig.done("/channel", **TEAM, subscribers=["ann", "bob", "cy"])
    rig.say("new")
    assert rig.wait_and_send() == {"bob": ["new"], "cy": ["new"]}


def test_status_names_messages_that_get_no_plan(monkeypatch):
    monkeypatch.setattr(tools, "_STUCK_SECONDS", -1)
    rig = ReminderRig()
    rig.sent("ann", "team", "hello")

    async def problems_after_round(code):
        rig.port.code = code
        with suppress(Unanswered):
            await planner.step()
        return [one for one in rig.port.reports.values() if one]

    planner = Planner(rig._tools(), 0)
    planner._held[2, "team"] = _NewMessages(1, 1)
    (problem,) = asyncio.run(problems_after_round(OutcomeCode.UNKNOWN))
    assert problem.startswith("webhook mail: reminders wait")
    assert asyncio.run(problems_after_round(OutcomeCode.DONE)) == []


def test_a_reply_reminds_only_the_followers_of_its_thread():
    rig = ReminderRig()
    rig.done("/channel/subscriber_add", **TEAM, subscribers=["cy"])
    rig.say("question", "bob")
    for uid in ("ann", "cy"):
        rig.done("/conversations/clearUnread", uid=uid, **TEAM)
    rig.say("reply", content={"thread": 1})
    assert rig.wait_and_send() == {"bob": ["reply"]}


def test_a_mention_of_all_reminds_each_page_of_a_large_group():
    rig, members = ReminderRig(), [f"u{number}" for number in range(205)]
    rig.done("/channel/subscriber_add", **TEAM, subscribers=members)
    rig.say("noise")
    assert rig.row_counts() == [0, 0, 0]
    rig.say("listen", content={"mention": {"all": 1}})
    told = rig.wait_and_send() | rig.wait_and_send()
    assert told == {uid: ["listen"] for uid in [*members, "bob"]}


def test_forgetting_the_removed_webhook_ends_its_reminders():
    rig = ReminderRig()
    rig.port.partition.apply(Follow(REMINDERS))
    rig.say("hello")
    assert rig.post("/webhook/forget", name=REMINDERS)[0] == 400
    rig.port.context.topology = parsed(TOPOLOGY)
    rig.restart()
    assert rig.done("/webhook/forget", name="mail")["was_known"]
    assert (rig.row_counts(), rig.port.partition.state.consumers.positions) == ([0, 0, 0], {})


@pytest.mark.parametrize(
    ("text", "fault"),
    [
        (f"{TOPOLOGY}[reminders]\n", "needs exactly one webhook"),
        (HOOKED, "needs a table"),
        (f"{HOOKED}[reminders]\nafter_seconds = 0\n", "after_seconds"),
        (f"{HOOKED}[reminders]\nafter = 5\n", "after"),
    ],
)
def test_a_wrong_topology_gets_a_clear_answer(text, fault):
    with pytest.raises(TopologyError, match=fault):
        parsed(text)


def test_a_new_delay_restarts_the_gateways():
    before, after = (parsed(f"{HOOKED}[reminders]\nafter_seconds = {one}\n") for one in (60, 90))
    assert plan_of(before, after, 0) == [
        "new messages that stay unread for 90 s cause reminders",
        "gateway-1, gateway-2 restart with the changed settings, one after the other",
    ]


def test_a_busy_shop_hears_of_each_conversation_up_to_the_bound(monkeypatch):
    count = REMINDER_ITEMS_MAX + 5
    monkeypatch.setattr(plans, "WAITING_CONVERSATIONS_MAX", count)
    rig = ReminderRig()
    rig.port.partition.apply(RaiseVersion(V0_9.log_version))
    for number in range(count + 2):
        rig.say("hello", f"buyer-{number}", channel={"channel_id": "bob", "channel_type": 1})
    assert rig.port.counters()["reminders_skipped"] == 2
    told = []
    while rig.wait_and_send():
        told += [one["channel_id"] for one in rig.posts[0]["conversations"]]
    assert sorted(told) == sorted(f"buyer-{number}" for number in range(count))


def test_a_plan_outgrows_the_bound_of_0_8_only_after_the_upgrade():
    rig, shop = ReminderRig(), {"channel_id": "bob", "channel_type": 1}
    tools = rig._tools()
    rig._tools = lambda: tools  # The gateway must notice the upgrade without a restart.
    for number in range(102):
        rig.say("hello", f"buyer-{number}", channel=shop)
    assert len(asyncio.run(tools.reads.plan("bob")).waiting) == 100
    rig.port.partition.apply(RaiseVersion(V0_9.log_version))
    rig.say("hello again", "buyer-101", channel=shop)
    assert len(asyncio.run(tools.reads.plan("bob")).waiting) == 101
    assert rig.port.counters()["reminders_skipped"] == 2


def test_0_8_accepts_each_step_of_a_plan_while_conversations_keep_coming():
    plan, sizes = Plan(), []
    for turn in range(4):
        spans = [ReminderSpan(2, f"{turn}-{number}", 1, 1, 0) for number in range(300)]
        found = [plans.Found(one, Missed(1, 1)) for one in spans]
        plan = plans.with_waiting(plan, found, 0, 1, may_be_large=False) or plan
        sizes.append(len(plan.waiting + plan.leaving))
        claimed = [plans.Found(one, Missed(1, 1)) for one in plan.leaving]
        plan = plans.claimed(plans.ended(plans.fixed(plan, claimed, 9, 1)), "id")
    assert sizes == [100, 200, 200, 200]


def test_long_channel_ids_never_make_a_plan_that_its_partition_rejects():
    spans = [ReminderSpan(2, f"{number:01000}", 1, 1, 0) for number in range(300)]
    found = [plans.Found(one, Missed(1, 1)) for one in spans]
    plan = plans.with_waiting(Plan(), found, 0, 1)
    OPERATIONS[ChangePlan].check(ChangePlan("bob", plan))
    assert (len(plan.waiting), plans.skipped_count(plan, found)) == (262, 38)


def test_a_name_lacks_the_prefix_of_the_tenant():
    rig, team = ReminderRig(), {**TEAM, "channel_id": "acme:team"}
    topology = rig.port.context.topology
    rig.port.context.topology = replace(topology, chat=replace(topology.chat, tenant_separator=":"))
    rig.done("/channel", **team, subscribers=["acme:ann", "acme:bob"])
    rig.say("hello", "acme:ann", channel=team)
    assert rig.wait_and_send() == {"acme:bob": ["hello"]}
    (conversation,) = rig.posts[0]["conversations"]
    (message,) = conversation["messages"]
    assert (conversation["title"], message["from_name"]) == ("team", "ann")
    assert (conversation["channel_id"], message["from_uid"]) == ("acme:team", "acme:ann")
