"""/channel/member_search finds members by name, with bounded work."""

import pytest
from helpers.clients.group_rig import GroupRig

from zmqim.http_api.groups.members import SEARCHED_MEMBERS_MAX

SEARCH = "/channel/member_search"
NAMES = {
    "u1": "Zoë Quill",
    "u2": "Søren O'Brien-Strauß",
    "u3": "张三丰",
    "u4": "ΣΟΦΊΑ",
    "u5": "Agent 007",
    "u6": "Enzo",
}


@pytest.fixture(scope="module")
def named():
    rig = GroupRig()
    rig.done("/channel/subscriber_add", **rig.group, subscribers=list(NAMES))
    for uid, name in (NAMES | {"stranger": "Zora"}).items():
        rig.done("/user/profile_set", uid=uid, name=name)
    return rig


def search(rig, text, **fields):
    page = rig.ask("member", SEARCH, text=text, **fields).json()
    return [one["uid"] for one in page["members"]], page["next_cursor"]


@pytest.mark.parametrize(
    ("text", "uids"),
    [
        ("z", ["u1"]),
        ("ZOE", ["u1"]),
        ("Zoe\u0308", ["u1"]),
        ("qu zo", ["u1"]),
        ("uill", []),
        ("zoe x", []),
        ("soren", ["u2"]),
        ("o\u2019b", ["u2"]),
        ("strauss", ["u2"]),
        ("三", ["u3"]),
        ("σοφι", ["u4"]),
        ("00", ["u5"]),
        ("ADM", ["admin"]),
        (".*", []),
        ("", ["admin", "member", "owner", *NAMES]),
    ],
)
def test_the_start_of_a_word_finds_a_member_in_any_case_and_with_any_accents(named, text, uids):
    assert search(named, text) == (uids, "")


def test_a_cursor_goes_on_after_the_limit(named):
    assert search(named, "u", limit=4) == (["u1", "u2", "u3", "u4"], "u4")
    assert search(named, "u", limit=4, cursor="u4") == (["u5", "u6"], "")


def test_a_search_follows_new_names_removals_and_erasures():
    rig = GroupRig()
    for uid in ("owner", "admin"):
        rig.done("/user/profile_set", uid=uid, name="Zora")
    assert rig.ask("member", SEARCH, text="zo").json()["members"] == [
        {"uid": uid, "name": "Zora", "avatar": "", "role": uid} for uid in ("admin", "owner")
    ]
    rig.done("/group/remove", **rig.group, uids=["admin"])
    assert search(rig, "zo") == (["owner"], "")
    rig.done("/user/erase", uid="owner")
    assert search(rig, "zo") == ([], "")


def test_a_call_reads_a_bounded_number_of_rows_in_a_large_group():
    rig = GroupRig()
    uids = [f"u{number:05}" for number in range(SEARCHED_MEMBERS_MAX + 1_000)]
    rig.done("/channel/subscriber_add", **rig.group, subscribers=uids)
    rig.done("/user/profile_set", uid=uids[-1], name="Zora")
    search(rig, "")
    view = rig.port.partition.state.view
    before = view.work
    found, cursor = search(rig, "zor")
    assert found == []
    assert view.work - before < 2 * SEARCHED_MEMBERS_MAX + 100
    assert search(rig, "zor", cursor=cursor) == ([uids[-1]], "")
