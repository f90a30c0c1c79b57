"""/message/reactions names the users behind the reactions."""

import pytest
from helpers.clients.me_rig import ALL_FEATURES, MeRig, outcome

from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.releases import CURRENT

TEAM = {"channel_id": "team", "channel_type": 2}
PATH = "/message/reactions"


class Scene(MeRig):
    def __init__(self):
        settings = "me.hide_blocked = true\nme.private_profiles = true\n"
        super().__init__(f"me.calls_per_second = 10_000\n{ALL_FEATURES}{settings}")
        self.port.partition.apply(RaiseVersion(CURRENT.log_version))
        self.done("/channel", **TEAM, subscribers=["ann", "bob", "cy", "dee", "eve"])
        self.named = {**TEAM, "message_id": self.sent("ann", "team", "hello")["message_id"]}
        for uid, emoji in (("ann", "+"), ("cy", "+"), ("cy", "!"), ("dee", "+"), ("eve", "-")):
            self.done("/message/react", **self.named, login_uid=uid, emoji=emoji, on=True)
        self.token = self.log_in("bob")

    def me(self, path, **fields):
        return self.call(self.token, path, **fields).raise_for_status().json()

    def pages(self, limit):
        found = [self.me(PATH, **self.named, limit=limit)]
        while found[-1]["more"]:
            found.append(self.me(PATH, **self.named, limit=limit, cursor=found[-1]["next_cursor"]))
        assert found[-1]["next_cursor"] == ""
        return [{one["uid"]: one["emojis"] for one in page["users"]} for page in found]


@pytest.fixture
def scene():
    return Scene()


def test_each_user_comes_once_with_all_emojis(scene):
    assert scene.pages(0) == [{"ann": ["+"], "cy": ["+", "!"], "dee": ["+"], "eve": ["-"]}]
    assert sorted(uid for page in scene.pages(1) for uid in page) == ["ann", "cy", "dee", "eve"]
    assert scene.call(scene.token, PATH, **scene.named, cursor="x" * 999).status_code == 400


def test_a_blocked_person_takes_no_place_on_a_page_but_a_backend_sees_all(scene):
    scene.me("/user/block", uids=["ann", "cy", "eve"])
    assert scene.pages(1) == [{"dee": ["+"]}]
    assert len(scene.done(PATH, **scene.named, login_uid="bob")["users"]) == 4


def test_a_reaction_opens_no_private_profile(scene):
    scene.done("/user/profile_set", uid="eve", name="Eve Secret")
    assert "Secret" in str(scene.me("/user/profiles", uids=["eve"]))
    scene.done("/channel/subscriber_remove", **TEAM, subscribers=["eve"])
    assert "eve" in scene.pages(0)[0]
    answers = scene.me(PATH, **scene.named), scene.me("/user/profiles", uids=["eve"])
    assert "Secret" not in str(answers)


def test_erased_users_removed_readers_and_recalled_messages_show_nothing(scene):
    scene.done("/user/erase", uid="eve")
    assert "eve" not in scene.pages(0)[0]
    scene.done("/channel/subscriber_remove", **TEAM, subscribers=["cy"])
    assert scene.done(PATH, **scene.named, login_uid="cy")["users"] == []
    scene.done("/message/recall", **scene.named, login_uid="ann")
    assert outcome(scene.call(scene.token, PATH, **scene.named)) == (404, "message_not_found")
