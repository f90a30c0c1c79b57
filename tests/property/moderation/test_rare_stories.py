"""Orders of calls that random stories seldom reach. The rules judge each step."""

import pytest
from helpers.moderation.facts import OPERATOR, Step
from helpers.moderation.stage import open_stage
from helpers.moderation.world import World

pytestmark = [pytest.mark.slow, pytest.mark.plain_source]


@pytest.fixture
def world():
    with open_stage() as stage:
        yield World(stage)


def done(world, actor, path, **fields):
    step = Step(actor, path, fields)
    world.take(step)
    assert step.status == 200, str(step)
    return step


def test_an_owner_with_a_send_ban_disbands_a_group_with_a_picture(world):
    group = {"channel_id": world.groups[0], "channel_type": 2}
    done(world, "owner", "/group/avatar", **group)
    done(world, OPERATOR, "/user/send_ban", uid="owner", send_ban=1)
    step = done(world, "owner", "/group/disband", **group)
    assert step.had("profile", step.group).avatar
    assert not step.has("profile", step.group).avatar
