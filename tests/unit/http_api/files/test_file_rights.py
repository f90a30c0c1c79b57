"""The rights to upload, copy and read a file, and the user's budget."""

import time

import pytest
from helpers.clients.file_rig import BACKEND, TEAM, FileRig, is_invited, outcome_on, photo
from helpers.clients.me_rig import ALL_FEATURES, outcome
from helpers.signed_jwts import signed_jwt

from zmqim.bus.messages import ItemKind
from zmqim.chat.queries import UserQuery, decode_query
from zmqim.http_api.files.downloads import access
from zmqim.http_api.routes import ROUTES

NO_MEMBER, NO_FILE = (403, "channel_not_accessible"), (404, "file_not_found")
NO_ACCESS = (401, "no_file_access")
SITE = "https://chat.example/im"


@pytest.fixture(scope="module")
def rig(file_place):
    with FileRig(file_place) as found:
        yield found


@pytest.fixture(scope="module")
def private(file_place):
    with FileRig(file_place, private=True, public_url=SITE) as found:
        yield found


def copy(rig, uid, stored, **channel):
    fields = {"channel_id": "zoe", "channel_type": 1, "client_msg_no": "copy", **channel}
    return rig.call(rig.tokens[uid], "/file/copy", file_id=stored["file_id"], **fields)


def signed(rig, uid, stored):
    answer = rig.call(rig.tokens[uid], "/file/sign", file_ids=[stored["file_id"], "unknown"])
    return answer.json()["files"]


def path_of(url):
    assert url.startswith(f"{SITE}/me/files/")
    return url.removeprefix(SITE)


def test_an_upload_needs_the_right_to_send(rig):
    assert outcome(rig.client.post("/file/upload")) == (401, "no_key")
    assert outcome(rig.upload(by="eve")) == NO_MEMBER
    assert outcome(rig.upload(by="eve", channel_id="ann@bob", channel_type=1)) == NO_MEMBER
    assert outcome(rig.upload(by="eve", from_uid="ann")) == (403, "backend_only")
    assert outcome(rig.upload(by="eve", channel_id="help", channel_type=3)) == 200
    assert outcome(rig.upload(by=BACKEND, from_uid="eve")) == 200
    rig.done("/user/block", uid="ann", uids=["eve"])
    assert outcome(rig.upload(by="eve", channel_id="ann", channel_type=1)) == (403, "in_blacklist")


def test_a_stranger_uploads_only_where_strangers_may_write(rig):
    rig.done("/channel/info", channel_id="shy", channel_type=1, allow_stranger=0)
    assert rig.upload(by="eve", channel_id="shy", channel_type=1).status_code == 403
    rig.done("/message/send", from_uid="eve", channel_id="shy", channel_type=1, payload="aGk=")
    assert outcome(rig.upload(by="eve", channel_id="shy", channel_type=1)) == 200


def test_a_slow_body_carries_no_file_past_a_removal(rig):
    rig.tokens["rex"] = rig.log_in("rex")
    rig.done("/group/add", **TEAM, uids=["rex"])
    with rig.begun_upload(1, "rex") as link:
        assert is_invited(link)
        rig.done("/group/remove", **TEAM, uids=["rex"])
        link.sendall(b"x")
        assert outcome_on(link) == NO_MEMBER


def test_a_reader_forwards_a_file_and_the_copy_outlasts_the_recall(rig):
    stored, recall = rig.sent_file(photo())
    assert outcome(copy(rig, "eve", stored)) == NO_FILE
    assert outcome(copy(rig, "bob", stored, channel_type=2)) == NO_MEMBER
    copied = copy(rig, "bob", stored).json()
    recall()
    rig.run(rig.port.files.remove, stored["file_id"])
    assert outcome(copy(rig, "bob", stored)) == NO_FILE
    assert rig.client.get(copied["url"]).content == photo()
    assert outcome(rig.client.get(copied["thumbnail_url"])) == 200


def test_a_private_file_is_for_the_readers_of_its_message(private):
    unsent, sent = (path_of(one["url"]) for one in (private.stored(), private.sent_file()[0]))

    def outcomes(client, url):
        logins = [{}, *map(private.login_of, ("ann", "bob", "eve", BACKEND))]
        return [outcome(client.get(url, headers=login)) for login in logins]

    assert outcomes(private.client, unsent) == [NO_ACCESS, 200, NO_FILE, NO_FILE, 200]
    assert outcomes(private.client, sent) == [NO_ACCESS, 200, 200, NO_FILE, 200]
    for settings in ({"me_only": "yes"}, {"key": "no"}):
        client = private.listen(me="yes", **settings)
        assert outcomes(client, sent) == [NO_ACCESS, 200, 200, NO_FILE, NO_ACCESS]


def test_a_signed_address_opens_one_file_at_each_listener_for_a_while(private, monkeypatch):
    (stored, recall), other = private.sent_file(photo()), private.listen()
    assert signed(private, "eve", stored) == []
    (found,) = signed(private, "bob", stored)
    url, small = path_of(found["url"]), path_of(found["thumbnail_url"])
    assert outcome(other.get(url)) == outcome(other.get(small)) == 200
    for wrong in (
        url.replace(stored["file_id"], private.stored()["file_id"]),
        url.replace("access=", "access=9"),
        url + "猫",
        path_of(stored["thumbnail_url"]),
    ):
        assert outcome(other.get(wrong)) == NO_ACCESS
    with monkeypatch.context() as later:
        later.setattr(access, "wall_clock_ms", lambda: (time.time() + 601) * 1_000)
        assert outcome(other.get(url)) == NO_ACCESS
    recall()
    assert outcome(other.get(url)) == NO_FILE


def test_an_avatar_is_never_private(private):
    url = private.stored(photo(), path="/user/avatar")["url"]
    assert outcome(private.client.get(path_of(url))) == 200


@pytest.mark.promise("P17")
def test_each_request_of_a_call_about_files_passes_the_budget(rig, monkeypatch):
    ask, unmetered = rig.port.ask, set()

    async def noting(kind, key, body, deadline_ms):
        unmetered.add(type(decode_query(body)) if kind == ItemKind.READ else kind)
        return await ask(kind, key, body, deadline_ms)

    monkeypatch.setattr(rig.port, "ask", noting)
    monkeypatch.setattr(rig.port, "ask_as", lambda uid, *request: ask(*request))
    paths = {one.path for one in ROUTES if one.tag == "files"}
    for path in sorted(paths - {"/file/copy", "/file/sign"}):
        stored = rig.stored(photo(), path=path)
    assert signed(rig, "ann", copy(rig, "ann", stored).json())
    assert unmetered == {UserQuery}


@pytest.mark.promise("P17")
@pytest.mark.slow
def test_the_bytes_of_an_upload_cost_its_user_and_nobody_after_it(rig):
    rig.stored(bytes(24_000_000), "bob")
    assert not rig.gateway.core.budgets.is_light(rig.gateway.now, "bob")
    assert outcome(rig.call(rig.tokens["eve"])) == 200  # A proxy reuses the connection.


ROOM = {"channel_id": "launch", "channel_type": 9}
GUESTS = """jwt = { issuer = "app", algorithms = ["HS256"], audience = "chat", \
secret_env = "SECRET", guests = true }
"""


@pytest.fixture
def room(file_place, monkeypatch):
    """ann is the host of a room that needs a token."""
    monkeypatch.setenv("SECRET", "s" * 32)
    with FileRig(file_place, ALL_FEATURES + GUESTS, private=True) as found:
        found.upgraded().done("/channel", **ROOM, open=1, subscribers=["ann"])
        yield found


def posted(rig, number, **fields):
    """Return the picture of a message of the room, and the message."""
    stored = rig.stored(photo(), **ROOM, client_msg_no=number)
    sent = rig.done(
        "/message/send", **ROOM, from_uid="ann", client_msg_no=number, payload="aGk=", **fields
    )
    return stored, {**ROOM, "message_id": str(sent.get("data", sent)["message_id"])}


def test_a_file_needs_no_login_only_while_its_message_needs_none(room):
    def statuses(*files):
        return [room.client.get(one["url"]).status_code for one in files]

    stored, message = posted(room, "shown")
    assert statuses(stored) == [401]
    room.done("/channel/info", **ROOM, watch_without_token=1)
    assert room.client.get(stored["url"]).content == photo()
    assert room.client.get(stored["thumbnail_url"]).status_code == 200
    unsent, command = room.stored(**ROOM), posted(room, "command", header={"sync_once": 1})[0]
    assert statuses(unsent, command, room.sent_file()[0]) == [401] * 3
    for flags in ({"open": 0}, {"ban": 1}, {"disband": 1}):
        room.done("/channel/info", **ROOM, **flags)
        assert statuses(stored) == [401]
        room.done("/channel/info", **ROOM, open=1, ban=0, disband=0)
        assert statuses(stored) == [200]
    room.done("/message/recall", **message)
    assert statuses(stored) == [404]


def test_a_guest_with_a_jwt_gets_the_files_of_open_rooms_and_nothing_else(room):
    claims = {"sub": "bob", "iss": "app", "aud": "chat", "iat": 1, "exp": 2**33, "name": "Guest"}
    body = {"uid": "bob", "token": signed_jwt(claims | {"guest": True}, "s" * 32, "HS256")}
    stored, of_team = posted(room, "shown")[0], room.sent_file()[0]
    unsent, index = room.stored(by="bob", **ROOM), room.port.partition.state.applied.index
    answer = room.client.post("/me/login", json=body | {"as_guest": True}).json()
    assert (answer["features"], answer["files"]["private"]) == ([], True)
    room.tokens["guest"] = token = answer["access_token"]
    assert room.client.get(signed(room, "guest", stored)[0]["url"]).content == photo()
    assert room.client.get(stored["url"], headers=room.login_of("guest")).status_code == 200
    assert signed(room, "guest", of_team) == signed(room, "guest", unsent) == []
    for route in ROUTES:
        if route.for_users and route.method == "POST" and route.path != "/file/sign":
            assert outcome(room.call(token, route.path)) == (403, "guest_only"), route.path
    assert room.port.partition.state.applied.index == index

    for path, fields, count in [
        ("/room/ban", {"uids": ["bob"]}, 0),
        ("/room/unban", {"uids": ["bob"]}, 1),
        ("/channel/info", {"open": 0}, 0),
        ("/channel/info", {"open": 1}, 1),
    ]:
        room.done(path, **ROOM, **fields)
        assert len(signed(room, "guest", stored)) == count
    room.done("/channel/info", channel_id="bob", channel_type=1, ban=1)
    assert outcome(room.call(token, "/file/sign", file_ids=["any"])) == (403, "banned")
