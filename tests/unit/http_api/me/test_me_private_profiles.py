"""With `private_profiles`, a user learns only of the people with whom the user shares a channel."""

import base64

import pytest
from helpers.clients.me_rig import ALL_FEATURES, MeRig, outcome

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.answers.contacts import CONTACT_ROWS_MAX
from zmqim.chat.features.contacts.model import ContactsQuery
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.chat.queries import Together, decode_query
from zmqim.gateway.plugin import Answer
from zmqim.http_api.partitions import private_profiles
from zmqim.releases import CURRENT

PRIVATE = ALL_FEATURES + "me.private_profiles = true\n"
FRIENDS_ONLY = "chat.friends_only = true\n"
ADA = {"channel_id": "ada", "channel_type": 1}
GROUP = {"channel_id": "g", "channel_type": 2}
HI = base64.b64encode(b"hi").decode()


class Site(MeRig):
    """Eve is logged in. Ada has a profile, and is online."""

    def __init__(self, settings=PRIVATE):
        super().__init__(settings)
        self.eve = self.log_in("eve")
        self.done("/user/profile_set", uid="ada", name="Secret", avatar="/Secret", extra={"a": 1})

    def names(self, *uids):
        return [one["name"] for one in self.call(self.eve, "/user/profiles", uids=uids).json()]

    def knows_ada(self):
        return self.names("ada") == ["Secret"]

    def titles(self):
        rows = self.call(self.eve, "/conversation/overview").json()["conversations"]
        return [one["title"] for one in rows]

    def eve_sends(self, **fields):
        fields = {"from_uid": "eve", "payload": HI, "as_client": 1, **ADA, **fields}
        return self.post("/message/send", **fields)[0]

    def cost_of(self, *uids):
        """Return the names, the number of requests, and the rows that they have read."""
        self.names(*uids)  # The gateway learns which partitions share a storage.
        view, self.port.asked = self.port.partition.state.view, []
        before = view.work
        return self.names(*uids), len(self.port.asked), view.work - before


def test_without_the_key_each_user_reads_each_profile_with_one_request():
    assert Site(ALL_FEATURES).cost_of("ada")[:2] == (["Secret"], 2)  # The other checks the login.


def test_a_stranger_looks_like_an_unknown_uid_but_not_to_a_backend():
    site = Site()
    site.call(site.eve, "/user/profile_set", name="Eve")
    assert site.call(site.eve, "/user/profiles", uids=["ada", "eve"]).json() == [
        {"uid": "ada", "name": "", "avatar": "", "extra": {}},
        {"uid": "eve", "name": "Eve", "avatar": "", "extra": {}},
    ]
    assert site.done("/user/profiles", uids=["ada"], login_uid="eve")[0]["name"] == "Secret"


@pytest.mark.parametrize("channel", [ADA, {"channel_id": "ada", "channel_type": 11}])
def test_a_user_cannot_make_up_a_shared_channel(channel):
    site = Site(PRIVATE + FRIENDS_ONLY)
    # Friends only does not cover agent channels.
    assert site.eve_sends(**channel) == (400 if channel == ADA else 200)
    site.done("/channel/whitelist_add", channel_id="eve", channel_type=1, uids=["ada"])
    assert outcome(site.call(site.eve, "/group/create", name="Mixed", members=["ada"])) == (
        403,
        "cannot_add",
    )
    calls = [
        ("/conversations/activate", {"channels": [channel]}),
        ("/conversations/settings", {**channel, "notify": "none", "pinned": True}),
        ("/conversations/setUnread", {**channel, "unread": 1}),
        ("/conversations/clearUnread", channel),
        ("/channel/open", channel),
        ("/user/block", {"uids": ["ada"]}),
        ("/report/create", {"target_uid": "ada", "reason": "spam"}),
        ("/report/create", {"target_uid": "ada", "reason": "spam", **channel}),
        ("/report/list", {}),
        ("/channel/members", channel),
        ("/channel/member_search", {**channel, "text": "ada"}),
        ("/conversation/overview", {}),
        ("/conversation/overview", {"channels": [channel]}),
        ("/user/profiles", {"uids": ["ada"]}),
    ]
    for path, fields in calls:
        answer = site.call(site.eve, path, **fields)
        assert (answer.status_code, "Secret" in answer.text) == (200, False), (path, answer.text)
    assert site.call(site.eve, "/online", channels=[channel]).json()[0]["uids"] == []
    assert site.done("/report/list")["reports"][0]["profile"]["name"] == "Secret"


def test_a_search_cannot_guess_a_hidden_name():
    site = Site()

    def found():
        page = site.call(site.eve, "/channel/member_search", **ADA, text="sec").json()
        return [one["uid"] for one in page["members"]]

    assert found() == []
    assert site.eve_sends() == 200
    assert found() == ["ada"]


@pytest.mark.parametrize("header", [{"no_persist": 1}, {"sync_once": 1}])
def test_a_message_outside_of_the_history_shares_no_channel(header):
    site = Site()
    assert site.eve_sends(header=header) == 200
    assert not site.knows_ada()


@pytest.mark.parametrize("channel_type", [1, 11])
def test_a_stored_message_shows_the_person_in_each_call(channel_type):
    site, chat = Site(), {**ADA, "channel_type": channel_type}
    assert site.eve_sends(**chat) == 200
    assert site.knows_ada()
    assert site.titles() == ["Secret"]
    assert site.call(site.eve, "/channel/members", **chat).json()["members"][0]["name"] == "Secret"


def test_with_friends_only_an_agent_shows_after_its_answer():
    site = Site(PRIVATE + FRIENDS_ONLY)
    site.sent("ada", "eve@ada", "hello", channel_type=11)
    assert site.knows_ada()


def test_a_person_shows_to_the_users_on_her_whitelist():
    site = Site()
    site.done("/channel/whitelist_add", **ADA, uids=["eve"])
    assert site.knows_ada()


@pytest.mark.parametrize("leaver", ["ada", "eve"])
def test_a_member_shows_until_one_of_both_leaves(leaver):
    site = Site()
    site.done("/channel", **GROUP, subscribers=["ada", "eve"])
    assert site.knows_ada()
    assert site.call(site.eve, "/channel/members", **GROUP).json()["members"][0]["name"] == "Secret"
    site.port.is_outbox_late = True  # Eve's own row still has the group.
    site.done("/channel/subscriber_remove", **GROUP, subscribers=[leaver])
    assert not site.knows_ada()


def test_an_author_shows_only_to_members_who_may_read_the_message():
    site = Site()
    site.done("/channel", **GROUP, subscribers=["bob"])
    site.done("/group/update", channel_id="g", hide_history=True)
    site.sent("ada", "g", "before eve's time")
    site.done("/channel/subscriber_add", **GROUP, subscribers=["eve"])
    assert not site.knows_ada()
    site.sent("ada", "g", "hello")
    assert site.knows_ada()


def test_the_next_owner_of_an_erased_uid_is_a_stranger():
    site = Site()
    site.done("/channel", **GROUP, subscribers=["eve"])
    site.sent("ada", "g", "hello")
    site.sent("ada", "eve", "hello", channel_type=1)
    site.sent("eve", "ada", "hello", channel_type=1)
    site.done("/user/erase", uid="ada")
    site.done("/user/profile_set", uid="ada", name="Secret")
    assert (site.knows_ada(), site.titles()) == (False, ["", ""])


def test_the_receivers_of_a_command_do_not_learn_of_each_other():
    site = Site()
    site.done("/message/send", subscribers=["ada", "eve"], header={"sync_once": 1}, payload=HI)
    assert not site.knows_ada()


def test_a_live_channel_counts_once_it_is_in_the_list():
    site, live = Site(), {"channel_id": "show", "channel_type": 9}
    site.done("/channel", **live, subscribers=["ada", "eve"])
    assert site.call(site.eve, "/channel/members", **live).json()["members"][0]["name"] == "Secret"
    assert not site.knows_ada()
    site.call(site.eve, "/conversations/activate", channels=[live])
    assert site.knows_ada()


def test_an_admin_sees_who_asks_to_join():
    site = Site()
    group = {"channel_id": site.call(site.eve, "/group/create", name="Open").json()["channel_id"]}
    link = site.call(site.eve, "/group/link_create", **group, needs_approval=True).json()
    assert outcome(site.call(site.log_in("ada"), "/group/join", code=link["code"])) == 200
    assert site.call(site.eve, "/group/requests", **group).json()["requests"][0]["name"] == "Secret"


def test_an_admin_cannot_follow_a_former_member_through_a_report():
    site = Site()
    group = site.call(site.eve, "/group/create", name="Open", members=["ada"]).json()
    site.call(site.eve, "/report/create", **group, target_uid="ada", reason="spam")

    def reported_name():
        return site.call(site.eve, "/report/list", **group).json()["reports"][0]["profile"]["name"]

    assert reported_name() == "Secret"
    site.call(site.eve, "/group/remove", **group, uids=["ada"])
    assert reported_name() == ""


def test_a_silent_partition_is_an_error_and_no_empty_name(monkeypatch):
    site = Site()
    site.sent("ada", "eve", "hello", channel_type=1)
    ask = site.port.ask

    async def without_contacts(kind, key, body, deadline_ms):
        query = decode_query(body) if kind == ItemKind.READ else None
        if isinstance(
            query.parts[0].query if isinstance(query, Together) else query, ContactsQuery
        ):
            return Answer(OutcomeCode.UNAVAILABLE, b"")
        return await ask(kind, key, body, deadline_ms)

    monkeypatch.setattr(site.port, "ask", without_contacts)
    assert outcome(site.call(site.eve, "/user/profiles", uids=["ada"])) == (503, "unavailable")
    assert site.call(site.eve, "/conversation/overview").json()["unresolved"] == [ADA]


def test_a_direct_chat_takes_one_more_request_and_a_hundred_groups_take_three():
    site = Site()
    for number in range(100):
        site.done("/channel", channel_id=f"g{number}", channel_type=2, subscribers=["eve"])
    site.done("/channel/subscriber_add", channel_id="g7", channel_type=2, subscribers=["ada"])
    assert site.cost_of("ada")[:2] == (["Secret"], 2 + 3)
    site.sent("ada", "eve", "hello", channel_type=1)
    assert site.cost_of("ada")[:2] == (["Secret"], 2 + 1)
    assert site.cost_of("eve", "nobody")[1] == 2


def crowd_of(site):
    uids = [f"u{number}" for number in range(200)]
    for uid in uids:
        site.done("/user/profile_set", uid=uid, name=uid)
    return uids


def test_a_small_group_costs_its_members_and_not_the_named_uids():
    site = Site()
    uids = crowd_of(site)
    without_groups = site.cost_of(*uids)[2]
    for number in range(50):
        site.done("/channel", channel_id=f"g{number}", channel_type=2, subscribers=["eve", "bob"])
    assert site.cost_of(*uids)[2] - without_groups <= 50 * 5


def test_a_search_through_large_groups_is_bounded_and_begins_with_the_last_read(monkeypatch):
    site = Site("partitions = 1\n" + PRIVATE)
    uids, others = crowd_of(site), ["eve", *[f"m{number}" for number in range(200)]]
    site.done("/channel", **GROUP, subscribers=["eve", "u0"])
    for number in range(20):
        site.done("/channel", channel_id=f"g{number}", channel_type=2, subscribers=others)
    assert site.names(*uids) == ["u0"] + [""] * 199
    monkeypatch.setattr(private_profiles, "GROUP_SEARCH_ROWS_MAX", CONTACT_ROWS_MAX)
    names, _, rows = site.cost_of(*uids)
    assert (names[0], rows < 2 * CONTACT_ROWS_MAX) == ("", True)
    site.sent("u0", "g", "hello")
    site.call(site.eve, "/conversations/clearUnread", **GROUP)
    assert site.names(*uids)[0] == "u0"


def _site_of_0_8():
    site = Site('defaults = "0.8"\n' + PRIVATE)
    site.port.partition.apply(RaiseVersion(CURRENT.log_version))
    site.ada = site.log_in("ada")
    return site


def _ways_to_ada(site, channel):
    """Return, for each way to a profile, whether it leads Eve to Ada's."""
    answers = [
        site.call(site.eve, "/user/profiles", uids=["ada"]),
        site.call(site.eve, "/channel/members", **channel),
        site.call(site.eve, "/channel/member_search", **channel, text="ada"),
        site.call(site.eve, "/channel/open", **channel, with_members=True),
    ]
    hits = site.call(site.eve, "/channel/member_search", **channel, text="sec").json()["members"]
    return {bool(hits), *("Secret" in one.text for one in answers)}


def test_with_0_8_only_an_answer_opens_a_profile():
    site = _site_of_0_8()
    assert site.eve_sends() == 200
    assert (_ways_to_ada(site, ADA), site.titles()) == ({False}, [""])
    assert site.eve_sends(from_uid="ada", channel_id="eve") == 200
    assert (site.knows_ada(), site.titles()) == (True, ["Secret"])


@pytest.mark.parametrize("act", ["message", "link", "request", "backend", "other group"])
def test_with_0_8_an_added_member_shows_only_after_an_own_act_or_the_backends(act):
    site = _site_of_0_8()
    group = site.call(site.eve, "/group/create", name="Mine", members=["ada"]).json()
    name = {"channel_id": group["channel_id"]}
    site.call(site.eve, "/group/set_role", **name, uids=["ada"], role="admin")
    assert _ways_to_ada(site, group) == {False}
    if act == "message":
        assert site.eve_sends(from_uid="ada", **group) == 200
    elif act == "backend":
        site.done("/channel/subscriber_add", **group, subscribers=["ada"])
    elif act == "other group":
        site.done("/channel", **GROUP, subscribers=["ada", "eve"])
    else:
        site.call(site.ada, "/group/leave", **name)
        link = site.call(site.eve, "/group/link_create", **name, needs_approval=act == "request")
        site.call(site.ada, "/group/join", code=link.json()["code"])
        site.call(site.eve, "/group/decide", **name, uids=["ada"], accept=True)
    assert _ways_to_ada(site, group) == {True}


def test_with_0_8_many_added_members_stay_hidden():
    site, uids = _site_of_0_8(), [f"u{number}" for number in range(220)]
    for uid in uids:
        site.done("/user/token", uid=uid, token="t")
        site.done("/user/profile_set", uid=uid, name="Secret")
    group = site.call(site.eve, "/group/create", name="Mine", members=uids[:110]).json()
    site.call(site.eve, "/group/add", channel_id=group["channel_id"], uids=uids[110:])
    site.done("/channel", **GROUP, subscribers=["eve", "u99"])
    page = site.call(site.eve, "/channel/member_search", **group, text="sec").json()
    assert [one["uid"] for one in page["members"]] == ["u99"]
