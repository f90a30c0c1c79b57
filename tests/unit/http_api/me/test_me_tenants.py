"""No request and no packet of a user reaches another tenant, and shared uids are no bridge."""

import json
from itertools import chain

import pytest
from helpers.cores.gateway_rig import Rig, send_packet, to_client
from helpers.mutants.tenant_mutants import MISTAKES
from helpers.signed_jwts import signed_jwt
from helpers.tenants.endpoints import endpoints_of, faults_at
from helpers.tenants.packets import Binary, Json, faults_in, logged_in
from helpers.tenants.site import BOT, JWT_SECRET, ROBOT, encoded, open_site, token_of

from zmqim.base.formats.json_reader import JsonObject
from zmqim.chat.codes import Reason
from zmqim.chat.tenants import NO_TENANTS, Tenants
from zmqim.http_api import app
from zmqim.http_api.calls.channel_fields import NO_CHANNEL
from zmqim.http_api.calls.example import Example
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.schemas import Ok
from zmqim.http_api.routes import ROUTES
from zmqim.http_api.scopes import Right, Scope
from zmqim.http_api.serving.signature import signature_of

pytestmark = pytest.mark.promise("P38")
DIRECTIONS = [
    ("acme", "globex"),
    pytest.param("acme", "plain", marks=pytest.mark.slow),
    pytest.param("plain", "acme", marks=pytest.mark.slow),
]
OTHER_TENANT = 403, "other_tenant"
HI = encoded({"content": "hi"})


@pytest.fixture
def site():
    with open_site() as opened:
        yield opened


def outcome(site, uid, path, /, **fields):
    status, answer = site.ask_as(uid, path, **fields)
    return 200 if status == 200 else (status, answer["code"])


def faults_of_endpoints(site, me, them):
    for endpoint in endpoints_of(site):
        yield from faults_at(site, me, them, endpoint)


# ---- the walks -----------------------------------------------------------------------------------


@pytest.mark.parametrize(("me", "them"), DIRECTIONS)
def test_no_endpoint_reaches_another_tenant(site, me, them):
    assert len(list(endpoints_of(site))) > 90
    assert list(faults_of_endpoints(site, getattr(site, me), getattr(site, them))) == []


@pytest.mark.plain_source  # Compiled packets have no annotations.
@pytest.mark.parametrize("protocol", [Binary, Json])
@pytest.mark.parametrize(("me", "them"), DIRECTIONS)
def test_no_packet_reaches_another_tenant(site, me, them, protocol):
    assert list(faults_in(site, getattr(site, me), getattr(site, them), protocol)) == []


@pytest.mark.plain_source
@pytest.mark.slow
@pytest.mark.parametrize("name", MISTAKES)
def test_the_walks_catch_a_planted_mistake(site, monkeypatch, name):
    MISTAKES[name].plant(monkeypatch)
    companies = site.acme, site.globex
    faults = chain(faults_in(site, *companies, Binary), faults_of_endpoints(site, *companies))
    assert next(faults).startswith(f"{MISTAKES[name].caught_at} ")


class Poke(JsonObject):
    login_uid: str
    friend: str = ""


class Redeem(JsonObject):
    login_uid: str
    code: str = ""


async def poke(data: Poke) -> Ok:
    """Poke a friend."""
    return Ok()


async def redeem(data: Redeem) -> Ok:
    """Redeem a code."""
    return Ok()


def add_endpoint(site, monkeypatch, handler):
    """Add an endpoint for users that checks nothing, and return it."""
    declared = {"scope": Scope.READ, "tag": "me", "example": Example({}, {"status": 200}, "Done.")}
    route = post("/new", for_users=Right.OWN, channels=NO_CHANNEL, **declared)(handler)
    monkeypatch.setattr(app, "ROUTES", (*ROUTES, route))
    monkeypatch.setattr("helpers.tenants.site.note_answer", lambda *_: None)
    site.reset()
    return next(one for one in endpoints_of(site) if one.path == "/me/new")


def test_a_new_endpoint_fails_the_walk_until_it_has_the_check(site, monkeypatch):
    endpoint = add_endpoint(site, monkeypatch, redeem)
    assert "accepts" in next(faults_at(site, site.acme, site.globex, endpoint))
    endpoint = add_endpoint(site, monkeypatch, poke)
    with pytest.raises(AssertionError, match="The field 'friend' is new"):
        list(faults_at(site, site.acme, site.globex, endpoint))


# ---- within a tenant -----------------------------------------------------------------------------


def test_a_login_says_which_prefix_an_app_adds(site):
    logins = [site.do("", "/me/login", uid=one, token=token_of(one)) for one in ("acme:ada", BOT)]
    told = [(one["tenant_prefix"], one["shared_uids"]) for one in logins]
    assert told == [("acme:", [BOT]), ("", [BOT])]


def test_a_new_group_gets_its_tenant_and_its_link_works_there(site):
    for company in (site.acme, site.plain):
        group = site.do(company.ada, "/group/create", name="n", members=[BOT, company.bob])
        assert group["channel_id"].startswith(f"{company.prefix}g")
        code = site.do(company.ada, "/group/link_create", **group)["code"]
        assert site.do(company.dan, "/group/join", code=code)["state"] == "member"
        assert outcome(site, site.globex.dan, "/group/join", code=code) == (404, "link_not_found")


def test_a_tenant_whose_name_leaves_no_room_gets_no_group(site):
    owner = "x" * 500 + ":ada"
    assert outcome(site, "", "/group/create", name="n", owner=owner) == (400, "bad_request")
    assert site.writes == []


def test_a_search_for_members_needs_no_prefix(site):
    def found(text):
        answer = site.do("acme:ada", "/channel/member_search", channel_id="acme:team", text=text)
        return [one["uid"] for one in answer["members"]]

    assert list(map(found, ("a", "bo", "acme:b"))) == [
        ["acme:ada"],
        ["acme:bob", BOT],
        ["acme:bob"],
    ]


def test_the_known_sequences_of_a_sync_may_have_the_separator(site):
    def synced(known):
        rows = site.do("acme:ada", "/conversation/sync", msg_count=1, last_msg_seqs=known)
        return {one["channel_id"] for one in rows if one["recents"]}

    assert synced("acme:team:2:0") - synced("acme:team:2:999") == {"acme:team"}


@pytest.mark.parametrize(("kind", "name"), [(1, "acme:bob"), (2, "acme:team")])
def test_a_message_within_a_tenant_costs_no_further_frame_or_row(kind, name):
    """A partition knows no tenants, so equal requests give equal rows."""
    effects = []
    for tenants in (NO_TENANTS, Tenants(":", frozenset({BOT}))):
        rig = Rig()
        rig.core.separate_tenants(tenants)
        rig.up()
        rig.open_session(1, "acme:ada")
        rig.packets(1, send_packet(name, channel_type=kind))
        sent = rig.turn()
        (item,) = rig.asked
        rig.sent(item, 1)
        effects.append([*sent, *rig.turn()])
    assert effects[0] == effects[1]
    assert [one.reason for one in to_client(effects[1], 1)] == [Reason.SUCCESS]


# ---- shared uids ---------------------------------------------------------------------------------


@pytest.mark.parametrize("shared", [BOT, ROBOT])
def test_a_shared_uid_talks_with_each_tenant(site, shared):
    def send(uid, to):
        fields = {"channel_id": to, "channel_type": 1, "payload": {"content": "hi"}}
        return logged_in(site, Json, uid).put("send", fields)[0]

    users = [one.dan for one in (site.acme, site.globex, site.plain)]
    assert [(send(uid, shared), send(shared, uid)) for uid in users] == [(False, False)] * 3
    assert all(one["name"] for one in site.do(shared, "/user/profiles", uids=users))
    assert site.do(users[0], "/user/profiles", uids=[shared])[0]["name"]
    chats = [{"channel_id": uid, "channel_type": 1} for uid in users]
    assert len(site.do(shared, "/conversation/overview", channels=chats)["conversations"]) == 3
    site.do(shared, "/user/block", uids=users)


@pytest.mark.parametrize("shared", [BOT, ROBOT])
def test_no_group_of_a_shared_uid_has_two_tenants(site, shared):
    def create(*members):
        return site.do(shared, "/group/create", name="n", members=members, request_id="same")

    mixed = {"name": "n", "members": ["acme:dan", "globex:dan"]}
    assert outcome(site, shared, "/group/create", **mixed) == OTHER_TENANT
    assert outcome(site, "", "/group/create", owner=shared, **mixed) == OTHER_TENANT
    groups = create("acme:dan"), create("globex:dan"), create()
    assert [one["channel_id"].rpartition("g")[0] for one in groups] == ["acme:", "globex:", ""]
    assert create("acme:dan") == groups[0]
    for group in groups[1:]:
        assert outcome(site, shared, "/group/add", **group, uids=["acme:bob"]) == OTHER_TENANT
        code = site.do(shared, "/group/link_create", **group)["code"]
        assert outcome(site, "acme:bob", "/group/join", code=code) == (404, "link_not_found")
    members = {"channel_id": shared, "channel_type": 10, "subscribers": ["acme:bob"]}
    assert outcome(site, "", "/channel/subscriber_add", **members) == OTHER_TENANT


def test_an_open_session_loses_its_reach_with_its_system_uid(site):
    robot, ada = logged_in(site, Json, ROBOT), logged_in(site, Json, "acme:ada")

    def rejected():
        hi = {"channel_type": 1, "payload": {"content": "hi"}}
        pairs = (robot, "acme:ada"), (ada, ROBOT)
        return [one.put("send", {**hi, "channel_id": to})[0] for one, to in pairs]

    assert rejected() == [False, False]
    site.gateway.core.datasource_answered([])
    assert rejected() == [True, True]


# ---- guests --------------------------------------------------------------------------------------


def guest_jwt(uid):
    claims = {"sub": uid, "iss": "a", "aud": "b", "iat": 1, "exp": 2**33, "guest": True}
    return signed_jwt(claims, JWT_SECRET)


def watches(site, uid, token, room):
    fields = {"channel_id": room, "channel_type": 9}
    return not logged_in(site, Json, uid, token).put("subscribe", fields)[0]


@pytest.mark.parametrize(("uid", "reach"), [("acme:v", "acme"), ("v", "plain"), (BOT, "plain")])
def test_a_guest_watches_only_the_rooms_of_the_tenant_in_its_jwt(site, uid, reach):
    companies, token = (site.acme, site.globex, site.plain), guest_jwt(uid)
    own = getattr(site, reach)
    assert [one for one in companies if watches(site, uid, token, one.show)] == [own]
    login = site.do("", "/me/login", uid=uid, token=token, as_guest=True)
    site.tokens["guest"] = login["access_token"]
    signed = site.do("guest", "/file/sign", file_ids=[f for one in companies for f in one.files])
    assert [one["file_id"] for one in signed["files"]] == own.files[1:]


def test_a_room_without_tokens_an_avatar_and_a_signed_address_stay_open(site):
    def is_served(file_id, query=()):
        site.tokens["nobody"] = ""
        return site.fetch("nobody", "GET", f"/me/files/{file_id}", query)[0] == 200

    acme, room = site.acme, {"channel_id": "acme:show", "channel_type": 9}
    assert not watches(site, "", "guest", acme.show)
    assert list(map(is_served, [*acme.files, acme.ids["avatar"]])) == [False, False, True]
    site.do("", "/channel/info", **room, open=1, watch_without_token=1)
    site.restart_gateway()
    assert watches(site, "", "guest", acme.show)
    assert is_served(acme.files[1])
    signed = site.do(acme.ada, "/file/sign", file_ids=acme.files[:1])["files"][0]["url"]
    assert is_served(acme.files[0], {"access": signed.partition("access=")[2]})


# ---- backends ------------------------------------------------------------------------------------

USER_FIELDS = ("uid", "login_uid", "from_uid", "uids", "subscribers", "target_uid")
REMOVALS = {
    *(f"/channel/{one}_remove" for one in ("subscriber", "blacklist", "whitelist")),
    *("/group/remove", "/room/unban"),
}


def test_each_endpoint_rejects_a_backend_that_mixes_a_user_with_another_tenants_channel(site):
    """The examples of the endpoints name no tenant, so a prefix on the channel mixes two."""
    accepted, count = set(), 0
    for route in ROUTES:
        example = route.example.request
        if not isinstance(example, dict) or not any(map(example.get, USER_FIELDS)):
            continue
        if "channel_id" in example:
            mixed = {**example, "channel_id": f"acme:{example['channel_id']}"}
            query = mixed if signature_of(route.fn).query else {}
            status, _, body = site.fetch(
                "", route.method, route.path, query, json.dumps(mixed).encode()
            )
            count += 1
            if (status, json.loads(body).get("code")) != OTHER_TENANT:
                accepted.add(route.path)
    assert count > 35
    assert accepted == REMOVALS


@pytest.mark.parametrize(
    ("path", "fields"),
    [
        ("/message/send", {"channel_id": "acme:ada@globex:ada", "channel_type": 11}),
        ("/message/send", {"channel_id": "acme:ada", "channel_type": 1, "sender_uid": "globex:a"}),
        ("/message/send", {"subscribers": ["acme:ada", "globex:ada"], "header": {"sync_once": 1}}),
        ("/message/sendbatch", {"from_uid": "acme:ada", "subscribers": ["acme:bob", "globex:bob"]}),
        ("/channel", {"channel_id": "team", "channel_type": 2, "subscribers": ["acme:ada"]}),
        ("/channel", {"channel_id": "acme:ada|shop", "channel_type": 3}),
        ("/channel/info", {"channel_id": "acme:ada@globex:ada", "channel_type": 11, "ban": 1}),
        ("/channel/send_ban", {"channel_id": "acme:ada|shop", "channel_type": 3, "send_ban": 1}),
        ("/channel/whitelist_add", {"channel_id": "acme:ada", "channel_type": 1, "uids": ["bob"]}),
        ("/group/create", {"name": "n", "owner": "acme:ada", "members": ["globex:ada"]}),
        ("/user/block", {"uid": "acme:ada", "uids": ["globex:ada"]}),
        ("/report/create", {"login_uid": "acme:ada", "target_uid": "bob", "reason": "spam"}),
    ],
)
def test_a_backend_cannot_mix_tenants(site, path, fields):
    assert outcome(site, "", path, payload=HI, **fields) == OTHER_TENANT
    assert site.writes == []


def test_a_backend_clears_the_chat_with_a_uid_that_is_no_longer_shared(site):
    site.say(ROBOT, 1, "acme:ada", {"content": "hi"})
    site.port.system_uids -= {ROBOT}
    chat = {"channel_id": f"acme:ada@{ROBOT}", "channel_type": 1}
    site.do("", "/message/delete", **chat, message_seqs=[1])
    site.do("", "/channel/clear", **chat, message_seq=1)


def test_a_search_of_a_backend_can_have_one_tenant(site):
    for name, kind in ((f"{BOT}|acme:shop", 3), (f"{BOT}@acme:ada", 11), ("acme:ada@bot", 1)):
        site.say(BOT, kind, name, {"content": "word"})
    for name, kind in (("acme:town@globex:x", 5), ("acme:team", 2), ("globex:team", 2)):
        site.say(BOT, kind, name, {"content": "word"})

    def total(tenant):
        words = {"payload": {"content": "word"}, "tenant": tenant}
        return site.do("", "/plugins/wk.plugin.search/search", **words)["total"]

    assert list(map(total, ("", "acme", "globex", "cme", "'"))) == [6, 5, 1, 0, 0]


def test_the_error_names_both_tenants(site):
    members = {"channel_id": "acme:team", "subscribers": ["acme:dan", "globex:dan"]}
    answer = site.ask_as("", "/channel/subscriber_add", **members)[1]
    assert answer["msg"] == "the request mixes the tenant 'acme' with the tenant 'globex'"


def test_a_backend_carries_no_code_and_no_file_into_another_tenant(site):
    acme, team = site.acme, {"channel_id": "globex:team", "channel_type": 2, "client_msg_no": "9"}
    joining = {"login_uid": "globex:dan", "code": acme.ids["code"]}
    assert outcome(site, "", "/group/join", **joining) == OTHER_TENANT
    copy = {**team, "file_id": acme.files[0]}
    assert outcome(site, "", "/file/copy", **copy, from_uid="globex:ada") == OTHER_TENANT
    assert site.writes == []
    assert outcome(site, "", "/file/copy", **copy, from_uid=BOT) == 200


def test_a_backend_serves_all_tenants_in_one_call_where_they_do_not_meet(site):
    everybody = ["acme:ada", "globex:ada", "ada"]
    for sender in ("", BOT):
        sent = site.do("", "/message/sendbatch", from_uid=sender, subscribers=everybody, payload=HI)
        assert sent["fail_uids"] == []
    assert all(one["name"] for one in site.do("", "/user/profiles", uids=everybody))
    site.do("", "/channel/blacklist_add", channel_id=BOT, channel_type=1, uids=everybody)


def test_a_command_to_a_list_stays_in_the_tenant_of_the_list(site):
    command = {"payload": HI, "header": {"sync_once": 1}}
    site.do("", "/message/send", subscribers=["acme:dan", BOT], **command)
    (got,) = site.do("acme:dan", "/message/sync")
    assert got["channel_id"].startswith("acme:")
