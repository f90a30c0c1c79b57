"""An erased uid shows as deleted, and takes no message of a user until it has a new owner."""

from base64 import b64encode
from contextlib import closing
from dataclasses import replace
from itertools import count

import pytest
from helpers.causes.moving import moved
from helpers.causes.scene import Stage
from helpers.clients.public_rig import PublicRig
from helpers.cores.gateway_rig import send_packet
from helpers.cores.served_cluster import ServedCluster
from helpers.disks.old_cluster import ALL, OldCluster, restored, write_backup

from tools.simulator.cluster.nodes import Cores
from zmqim.bus.messages import ItemKind
from zmqim.chat.channels import route_key_of_user
from zmqim.chat.codes import MessageFlag, Stranger
from zmqim.chat.features.allowances.refusal import refusal_in
from zmqim.chat.features.members.model import MembersQuery
from zmqim.chat.features.owners.deleted import is_deleted_account
from zmqim.chat.features.owners.model import BeginErasure, EndErasure, ForgetUser
from zmqim.chat.features.users.model import NoteJwt, SetToken, UserQuery
from zmqim.chat.operations import SendMessage, decode_operation
from zmqim.gateway.jwts.login_writes import writes_of_login
from zmqim.topology.behaviours import Behaviours
from zmqim.wkproto.packets import Event, Sendack

NEW = '\ndefaults = "0.9"'
TYPES = ["person", "group", "customer_service", "agent"]
PAYLOAD = b64encode(b"hi").decode()


def rig_with_erased_bob(settings=NEW):
    rig = PublicRig(me=settings, channel_types=TYPES)
    for uid in ("ada", "bob"):
        rig.log_in(uid)
    assert rig.write(rig.connect("bob"), "ada") == rig.write(rig.connect("ada"), "bob") == 1
    rig.done("/user/erase", uid="bob")
    return rig


def is_deleted(rig, viewer="ada"):
    (row,) = rig.ask(viewer, "/user/profiles", uids=["bob"]).json()
    return row.get("is_deleted", False)


@pytest.mark.parametrize(("name", "kind"), [("bob", 1), ("bob|shop", 3), ("ada@bob", 11)])
def test_no_message_of_a_user_reaches_the_uid_until_it_has_a_token(name, kind):
    with rig_with_erased_bob() as rig:
        ada = rig.connect("ada")
        for flags in (0, MessageFlag.NO_PERSIST, MessageFlag.SYNC_ONCE):
            why = rig.write(ada, name, channel_type=kind, flags=int(flags))
            assert (why.reason, why.code) == (11, "user_deleted")
        fields = {"from_uid": "ada", "channel_id": name, "channel_type": kind, "payload": PAYLOAD}
        status, answer = rig.post("/message/send", **fields, as_client=1)
        assert (status, answer["code"]) == (400, "user_deleted")
        rig.log_in("bob")
        assert rig.write(ada, name, channel_type=kind) == 1


def test_an_erasure_raises_life_only_in_the_chats_in_which_the_person_wrote():
    def lives(uid):
        rows = rig.ask(uid, "/conversation/overview").json()["conversations"]
        return [row.get("life", 0) for row in rows]

    with rig_with_erased_bob() as rig:
        for uid in ("bob", "kim"):
            rig.log_in(uid)
        assert rig.write(rig.connect("kim"), "bob") == rig.write(rig.connect("ada"), "bob") == 1
        assert (lives("ada"), lives("kim"), lives("bob")) == ([2], [0], [0, 0])
        rig.done("/user/erase", uid="bob")
        assert (lives("ada"), lives("kim")) == ([3], [0])


def test_older_defaults_show_the_deletion_and_store_the_message():
    with rig_with_erased_bob('\ndefaults = "0.8"') as rig:
        (row,) = rig.ask("ada", "/conversation/overview").json()["conversations"]
        assert (is_deleted(rig), row["peer_deleted"]) == (True, True)
        assert rig.write(rig.connect("ada"), "bob") == 1
        rig.done("/user/profile_set", uid="bob", name="Bob II")
        assert not is_deleted(rig)


def test_a_private_profile_shows_the_deletion_only_to_those_whom_its_owner_wrote_to():
    with PublicRig(me=f"{NEW}\nme.private_profiles = true") as rig:
        for uid in ("ada", "bob", "eve"):
            rig.log_in(uid)
        assert rig.write(rig.connect("bob"), "ada") == rig.write(rig.connect("eve"), "bob") == 1
        rig.done("/user/erase", uid="bob")
        assert [is_deleted(rig, one) for one in ("ada", "eve", "kim")] == [True, False, False]
        rig.done("/user/profile_set", uid="bob", name="Bob II")
        assert rig.ask("ada", "/user/profiles", uids=["bob"]).json()[0]["name"] == ""


@pytest.mark.parametrize(("name", "kind"), [("bob", 1), ("bob|shop", 3)])
def test_with_private_profiles_a_rejection_does_not_tell_the_deletion(name, kind):
    with rig_with_erased_bob(f"{NEW}\nme.private_profiles = true") as rig:
        rig.log_in("eve")
        assert rig.write(rig.connect("eve"), name, channel_type=kind) == 11


def test_a_ban_makes_no_new_owner_but_a_login_with_a_jwt_does():
    class Jwt:
        is_guest, issued_ms = False, 2**42

    with rig_with_erased_bob() as rig:
        rig.done("/channel/info", channel_id="bob", channel_type=1, send_ban=1)
        assert is_deleted(rig)
        row = rig.port.partition.query(UserQuery("bob", 0))
        (write,) = writes_of_login(Jwt, row, 0, wall_ms=Jwt.issued_ms)
        assert write == NoteJwt("bob", Jwt.issued_ms)
        rig.port.partition.apply(write)
        assert not is_deleted(rig)


@pytest.mark.parametrize("friends_only", [False, True])
def test_neither_a_friendship_nor_a_message_of_the_backend_opens_the_chat(friends_only):
    numbers = count(1)

    def write(**fields):
        ada.packets.clear()
        ada.gateway.packets(ada.session, [send_packet("bob", b"hi", next(numbers), **fields)])
        cluster.until(lambda: ada.got(Sendack))
        events = [refusal_in(one.data) for one in ada.got(Event)]
        return next((one.code for one in events if one), ada.got(Sendack)[0].reason)

    with closing(ServedCluster(Cores(), skew_ms=0)) as cluster:
        context = cluster.port.context
        behaviours = Behaviours(deleted_accounts_refuse=True)
        context.topology = replace(context.topology, behaviours=behaviours)
        ada = cluster.log_in("ada")
        ada.gateway.core.limit_users(context.topology)
        ada.gateway.core._sending.sender._friends_only = friends_only
        cluster.log_in("bob")
        cluster.done("/channel/whitelist_add", channel_id="bob", channel_type=1, uids=["ada"])
        assert write(client_msg_no="before") == 1
        cluster.done("/user/erase", uid="bob")
        fields = {"from_uid": "ada", "channel_id": "bob", "channel_type": 1, "payload": PAYLOAD}
        cluster.done("/message/send", **fields)
        assert [write(), write(flags=1), write(client_msg_no="before")] == ["user_deleted"] * 2 + [
            1
        ]
        answer = cluster.end(cluster.begin("/message/send", **fields, as_client=1), 400)
        assert answer["code"] == "user_deleted"
        cluster.log_in("bob")
        assert [write(), write(flags=1)] == [1, 1]


def test_a_restore_keeps_the_deletion(tmp_path):
    old = OldCluster()
    for uid in ("bob", "kim"):
        for number in ALL:
            old.apply(number, BeginErasure(uid, 1))
        assert is_deleted_account(old.states[0], uid)
        old.do(route_key_of_user(uid), EndErasure(uid, 1, (), ()))
    old.do(route_key_of_user("kim"), SetToken("kim", 0, 0, b"salt", b"hash"))
    write_backup(tmp_path, old.save(tmp_path, *ALL))
    new = restored(tmp_path, partitions=4)
    found = [is_deleted_account(new.at(route_key_of_user(uid)), uid) for uid in ("bob", "kim")]
    assert found == [True, False]


def test_an_export_keeps_the_deletion(tmp_path):
    uids = ["gone", "banned", "reused"]
    with Stage(tmp_path) as old:
        for uid in uids:
            old.log_in(uid)
            fields = {"from_uid": "ann", "channel_id": uid, "channel_type": 1, "payload": PAYLOAD}
            old.done("/message/send", **fields)
            old.done("/user/erase", uid=uid)
        old.done("/channel/info", channel_id="banned", channel_type=1, ban=1)
        old.log_in("reused")
        with moved(old, tmp_path) as new:
            rows = new.done("/user/profiles", uids=uids)
            assert [one.get("is_deleted") for one in rows] == [True, True, None]
            assert new.partition.query(UserQuery("banned", 0)).ban


@pytest.mark.parametrize("kind", [2, 4])
def test_an_export_keeps_the_deletion_of_a_member_without_a_direct_chat(tmp_path, kind):
    uids = ["gone", "reused"]
    with Stage(tmp_path) as old:
        old.done("/channel", channel_id="g", channel_type=kind, subscribers=["ann", *uids])
        for uid in uids:
            old.log_in(uid)
            old.done("/user/erase", uid=uid)
        old.log_in("reused")
        with moved(old, tmp_path) as new:
            rows = new.done("/user/profiles", uids=uids)
            assert [one.get("is_deleted") for one in rows] == [True, None]
            assert [new.partition.query(UserQuery(uid, 0)).exists for uid in uids] == [False, True]
            assert new.partition.query(MembersQuery(kind, "g", "", 9)).uids == ["ann", *uids]


@pytest.fixture
def cluster():
    with closing(ServedCluster(Cores(), skew_ms=0)) as served:
        context = served.port.context
        behaviours = Behaviours(deleted_accounts_refuse=True)
        context.topology = replace(context.topology, behaviours=behaviours)
        served.simulation.gateways[1].core.limit_users(context.topology)
        yield served


def read_by_next_owner(cluster, name, kind):
    cluster.log_in("bob")
    channel = {"channel_id": "ada" if kind == 1 else name, "channel_type": kind}
    return cluster.done("/channel/messagesync", login_uid="bob", **channel, limit=9)["messages"]


@pytest.mark.parametrize(("name", "kind"), [("bob", 1), ("bob|shop", 3)])
@pytest.mark.parametrize("no_persist", [0, 1])
def test_a_request_is_rejected_if_an_erasure_overtakes_it(cluster, name, kind, no_persist):
    def is_message_after_read(asked):
        is_send = asked[0] in (ItemKind.WRITE, ItemKind.TRANSIENT)
        send = decode_operation(asked[2]) if is_send else None
        return isinstance(send, SendMessage) and send.stranger != Stranger.ASK

    fields = {"from_uid": "ada", "channel_id": name, "channel_type": kind, "payload": PAYLOAD}
    fields |= {"as_client": 1, "header": {"no_persist": no_persist}}
    cluster.log_in("bob")
    for _ in ("the first owner", "the second owner"):
        cluster.port.holds = is_message_after_read
        call = cluster.begin("/message/send", **fields)
        cluster.until(lambda: cluster.port.held)
        cluster.done("/user/erase", uid="bob")
        cluster.port.release()
        assert cluster.end(call, 400)["reason"] == 11
        assert read_by_next_owner(cluster, name, kind) == []
    cluster.done("/message/send", **fields)


@pytest.mark.parametrize(("name", "kind"), [("bob", 1), ("bob|shop", 3)])
def test_a_send_is_rejected_if_an_erasure_overtakes_it(cluster, name, kind):
    ada, world = cluster.log_in("ada"), cluster.simulation.world
    cluster.done("/user/token", uid="bob", token="t", device_flag=0)
    ada.gateway.packets(ada.session, [send_packet(name, channel_type=kind)])
    # The gateway stands still from its read of bob's row until the erasure has ended.
    queues = ada.gateway.core._sending.sender._sessions.by_number[ada.session].inbound.send_queues
    for _ in range(10_000):
        if any(one.reads_receiver for one in queues.values()):
            break
        world.run_until(world.now + 10)
    cluster.until(lambda: ada.gateway.is_between_turns)
    ada.gateway.pause(900_000)
    cluster.wait(50)
    cluster.done("/user/erase", uid="bob")
    cluster.until(lambda: ada.got(Sendack))
    assert ada.got(Sendack)[0].reason == 11
    assert read_by_next_owner(cluster, name, kind) == []


def test_a_friend_cannot_write_directly_behind_the_entry_that_hides_the_chat(cluster):
    def holds(asked):
        operation = decode_operation(asked[2]) if asked[0] == ItemKind.WRITE else None
        is_of_chat = isinstance(operation, ForgetUser | SendMessage)
        return is_of_chat and "ada" in operation.channel_id

    cluster.log_in("bob")
    fields = {"channel_type": 1, "payload": PAYLOAD, "as_client": 1}
    cluster.done("/channel/whitelist_add", channel_id="bob", channel_type=1, uids=["ada"])
    cluster.done("/message/send", from_uid="bob", channel_id="ada", **fields)
    cluster.port.holds = holds
    erasure = cluster.begin("/user/erase", uid="bob")
    cluster.until(lambda: cluster.port.held)
    call = cluster.begin("/message/send", from_uid="ada", channel_id="bob", **fields)
    cluster.until(lambda: len(cluster.port.held) == 2)
    cluster.port.release()
    cluster.end(erasure)
    assert cluster.end(call, 400)["code"] == "user_deleted"
    assert read_by_next_owner(cluster, "bob", 1) == []


def test_the_next_owner_reads_a_delayed_message_but_no_retry_of_a_stored_one(cluster):
    fields = {"from_uid": "ada", "channel_id": "bob", "channel_type": 1, "payload": PAYLOAD}
    fields |= {"as_client": 1}
    cluster.log_in("bob")
    first = cluster.done("/message/send", **fields, client_msg_no="stored")
    cluster.port.holds = lambda asked: b"delayed" in asked[2]
    call = cluster.begin("/message/send", **fields, client_msg_no="delayed")
    cluster.until(lambda: cluster.port.held)
    cluster.done("/user/erase", uid="bob")
    assert read_by_next_owner(cluster, "bob", 1) == []
    assert cluster.done("/message/send", **fields, client_msg_no="stored") == first
    cluster.port.release()
    cluster.end(call)
    assert [one["client_msg_no"] for one in read_by_next_owner(cluster, "bob", 1)] == ["delayed"]
