"""No call leaves a row about an invented uid, whichever type of channel names the uid."""

from random import Random

import pytest
from helpers.moderation import stage as stage_module
from helpers.moderation.calls import USER_CALLS
from helpers.moderation.facts import INVENTED, Step
from helpers.moderation.stage import open_stage
from helpers.moderation.world import World

pytestmark = [pytest.mark.slow, pytest.mark.plain_source, pytest.mark.promise("P27")]

CHANNELS = (
    (1, INVENTED),
    (1, f"victim@{INVENTED}"),
    (3, f"{INVENTED}|shop"),
    (10, INVENTED),
    (11, INVENTED),
    (11, f"{INVENTED}@owner"),
    (11, f"victim@{INVENTED}"),
)


def test_no_call_stores_the_uid_in_the_id_of_a_channel(monkeypatch):
    settings = stage_module._SETTINGS.replace('["person",', '["visitors", "agent", "person",')
    monkeypatch.setattr(stage_module, "_SETTINGS", settings)
    with open_stage() as stage:
        world, dice = World(stage), Random(0)
        calls = [(path, world.draw_call(dice, path, "owner").fields) for path in USER_CALLS]
        report = {"channel_id": "", "channel_type": 0, "reason": "spam", "comment": ""}
        calls += [("/report/create", report | {"target_uid": uid}) for uid in (INVENTED, "")]
        for kind, name in CHANNELS:
            channel = {"channel_id": name, "channel_type": kind}
            there = {**channel, "channels": [channel], "items": [channel]}
            for path, fields in calls:
                if named := {key: there[key] for key in there if key in fields}:
                    stage.wait(10)
                    world.take(Step("owner", path, fields | named))


@pytest.mark.parametrize("why", ["has written", "has staff"])
def test_an_upload_reaches_a_visitor_whom_only_the_backend_knows(why):
    shop = {"channel_id": "guest|shop", "channel_type": 3}
    with open_stage() as stage:
        world = World(stage)
        upload = Step("owner", "/file/upload", {**shop, "client_msg_no": "n"})
        world.take(upload)
        assert upload.answer["code"] == "unknown_user"
        if why == "has written":
            world._prepare("/message/send", **shop, from_uid="guest", payload="aGk=")
        else:
            world._prepare("/channel/subscriber_add", **shop, subscribers=["owner"])
        world.take(upload)
        assert upload.status == 200
