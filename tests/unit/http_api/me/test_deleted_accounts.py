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
from zmqim.chat.channels import route_key_of_user
from zmqim.chat.codes import MessageFlag
from zmqim.chat.features.allowances.refusal import refusal_in
from zmqim.chat.features.owners.deleted import is_deleted_account
from zmqim.chat.features.owners.model import BeginErasure, EndErasure
from zmqim.chat.features.users.model import NoteJwt, SetToken, UserQuery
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
