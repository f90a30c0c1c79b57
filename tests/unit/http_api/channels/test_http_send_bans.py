"""The calls that change only a send ban."""

import pytest
from helpers.cores.http_rig import HttpRig

GROUP = {"channel_id": "g", "channel_type": 2}
ANN = {"channel_id": "ann", "channel_type": 1}
PAIR = {"channel_id": "ann@bob", "channel_type": 1}
OF_USER, OF_GROUP = ("/user/send_ban", {"uid": "ann"}), ("/channel/send_ban", GROUP)


@pytest.fixture
def rig():
    with HttpRig() as rig:
        rig.done("/channel", **GROUP, subscribers=["ann"])
        yield rig


def reason(rig, channel):
    _, answer = rig.post("/message/send", **channel, from_uid="ann", payload="aGk=", as_client=1)
    return answer.get("data", answer)["reason"]


def ban_in(answer):
    return answer["data"]["send_ban"], answer["data"]["send_ban_version"]


@pytest.mark.parametrize(
    ("path", "name", "channel"),
    [(*OF_USER, GROUP), (*OF_GROUP, GROUP), ("/channel/send_ban", PAIR, PAIR)],
)
def test_a_ban_stops_clients_and_only_a_change_raises_its_version(rig, path, name, channel):
    assert ban_in(rig.get(path, **name)[1]) == (0, "0")
    for _ in range(2):
        assert ban_in(rig.done(path, **name, send_ban=1)) == (1, "1")
    status, answer = rig.post(path, **name, send_ban=0, expected_version="0")
    assert (status, answer["code"]) == (409, "version_conflict")
    assert reason(rig, channel) == 25
    rig.done(path, **name, send_ban=0, expected_version="1")
    assert ban_in(rig.get(path, **name)[1]) == (0, "2")
    assert reason(rig, channel) == 1


@pytest.mark.parametrize(("path", "name", "info"), [(*OF_USER, ANN), (*OF_GROUP, GROUP)])
def test_other_flags_stay_and_changes_of_channel_info_count(rig, path, name, info):
    rig.done(path, **name, send_ban=1)
    for value in (0, 1):
        rig.done("/channel/info", **info, send_ban=value, ban=1)
    assert ban_in(rig.done(path, **name, send_ban=0)) == (0, "4")
    assert reason(rig, GROUP) == 19


def test_wrong_requests_get_the_statuses_of_v3(rig):
    path, missing = "/channel/send_ban", GROUP | {"channel_id": "none"}
    assert rig.get(path, **missing)[0] == rig.post(path, **missing, send_ban=1)[0] == 404
    assert rig.post(path, **GROUP)[0] == rig.post(path, **ANN, send_ban=1)[0] == 400
    for wrong in ("", "x", "-1", "9" * 200):
        assert rig.post(path, **GROUP, send_ban=1, expected_version=wrong)[0] == 400
    rig.done("/channel/delete", **GROUP)
    assert rig.post(path, **GROUP, send_ban=1)[0] == 409
