"""The rule for tenants, which decides from names alone."""

import pytest

from zmqim.chat.tenants import NO_TENANTS, Tenants

TENANTS = Tenants(":", frozenset({"bot", "ops:eve"}), frozenset({"____system", "robot"}))


@pytest.mark.parametrize(
    ("uids", "is_allowed"),
    [
        ("acme:ada acme:bob", True),
        ("acme:ada acme:x:y", True),
        ("acme:ada globex:ada", False),
        ("acme:ada Acme:ada", False),
        ("acme:ada acme2:ada", False),
        ("acme:ada acme", False),
        ("acme:ada bob", False),
        ("ada bob :cid", True),
        ("acme:ada bot robot ____system ops:eve", True),
        ("acme:ada ops:mallory", False),
        ("acme:ada bot globex:ada", False),
    ],
)
def test_users_meet_only_within_a_tenant_and_with_shared_uids(uids, is_allowed):
    assert TENANTS.allows(uids.split()) is is_allowed
    assert NO_TENANTS.allows(uids.split())


@pytest.mark.parametrize(
    ("kind", "name", "allowed"),
    [
        (1, "acme:ada@acme:bob", "acme:ada bot"),
        (1, "bot@acme:ada", "acme:ada bot"),
        (1, "ada@bot", "ada bot"),
        (1, "acme:ada@globex:ada", ""),
        (1, "bot@robot", "bot"),
        (1, "acme:bob", "acme:ada bot"),
        (1, "bot", "acme:ada globex:ada ada bot"),
        (2, "acme:team", "acme:ada bot"),
        (2, "team", "ada bot"),
        (2, "bot", "ada bot"),
        (2, "acme:a|globex:b", "acme:ada bot"),
        (3, "acme:shop", "acme:ada bot"),
        (3, "acme:bob|acme:shop", "acme:ada bot"),
        (3, "acme:bob|globex:shop", ""),
        (3, "acme:bob|shop", ""),
        (3, "bot|acme:shop", "acme:ada bot"),
        (3, "bot|shop", "ada bot"),
        (5, "acme:town@news", "acme:ada bot"),
        (5, "acme:town@globex:news", "acme:ada bot"),
        (5, "acme@x:news", "ada bot"),
        (8, "acme:today@tmp", "acme:ada bot"),
        (10, "acme:bob", "acme:ada bot"),
        (10, "bot", "bot"),
        (11, "acme:ada@bot", "acme:ada bot"),
        (11, "acme:ada@globex:ada", ""),
        (200, "globex:team", "globex:ada bot"),
    ],
)
def test_a_channel_admits_its_own_tenant_and_shared_uids(kind, name, allowed):
    everybody = ["acme:ada", "globex:ada", "ada", "bot"]
    assert [one for one in everybody if TENANTS.allows([one], (kind, name))] == allowed.split()
    assert NO_TENANTS.allows(everybody, (kind, name))


def test_a_guest_with_a_shared_uid_is_not_shared():
    assert TENANTS.allows(["bot"], (9, "acme:show"))
    assert not TENANTS.for_guests().allows(["bot"], (9, "acme:show"))


def test_new_names_get_the_prefix_of_the_users_who_are_not_shared():
    lists = ["acme:ada"], ["bot", "ops:eve", "acme:ada"], ["bot"], ["ada"], [":ada"]
    assert [TENANTS.prefix_for(one) for one in lists] == ["acme:", "acme:", "", "", ""]
    assert NO_TENANTS.prefix_for(["acme:ada"]) == ""
