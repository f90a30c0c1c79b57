"""Retries and dead letters lose the content of messages that were deleted meanwhile."""

import asyncio
import json
from base64 import b64decode

import pytest
from helpers.cores.webhook_gateway import Gateway

from zmqim.background.webhooks.letters import DeadLetters, letter_of
from zmqim.background.webhooks.redaction import redact_letters
from zmqim.background.webhooks.replay import post_letter
from zmqim.bus.messages import ItemKind
from zmqim.chat.channels import SYSTEM_UID, person_channel_id
from zmqim.chat.codes import MessageFlag
from zmqim.chat.encoding import encode
from zmqim.chat.features.changes.model import RecallMessage
from zmqim.chat.features.deletions.model import EraseUser
from zmqim.chat.operations import DeleteMessages, SendMessage
from zmqim.chat.results import decode_result
from zmqim.gateway.application.http_post import judge

CHAT = 1, person_channel_id("ada", "bob")
NOTICES = 1, person_channel_id(SYSTEM_UID, "bob")
REDACTED = [b"{}"] * 4 + [b"text"]


def write(gateway, operation):
    world = gateway.world
    world.turn()
    (outcome,) = world.outcomes(world.item(b"", ItemKind.WRITE, encode(operation)))
    return decode_result(outcome.result)


def with_messages():
    """Return a gateway with five messages, and a function that removes the first four."""
    gateway = Gateway()
    gateway.step()

    def send(channel, uid, number, flags=0):
        message = SendMessage(*channel, uid, number, b"text", flags=flags, backend=True)
        return write(gateway, message).message_id

    recalled = send(CHAT, "bob", "1")
    send(NOTICES, SYSTEM_UID, "2")
    send(CHAT, "ada", "3")
    send(CHAT, "ada", "4", int(MessageFlag.SYNC_ONCE))
    send(CHAT, "bob", "5")

    def remove():
        write(gateway, RecallMessage(*CHAT, recalled, "bob"))
        write(gateway, DeleteMessages(*NOTICES, [1]))
        write(gateway, EraseUser("ada"))

    return gateway, remove


def payloads(messages):
    return [b64decode(one["payload"]) for one in messages]


@pytest.mark.parametrize("is_reachable", [True, False])
def test_a_retry_and_the_events_behind_it_have_no_deleted_content(is_reachable):
    gateway, remove = with_messages()

    def refuse_once(body):
        remove()
        gateway.refuses, gateway.is_reachable = lambda body: False, is_reachable
        return True

    gateway.refuses, gateway.refusal = refuse_once, judge(503)
    gateway.step()
    assert bool(gateway.told) == is_reachable
    gateway.is_reachable = True
    gateway.step()
    assert payloads(body for event, body in gateway.told if event == "msg.offline") == REDACTED
    assert [text.encode() for text in gateway.texts()] == REDACTED


@pytest.fixture
def buried(tmp_path):
    gateway, remove = with_messages()
    gateway.step()
    event, body = gateway.take()[0]
    letters = DeadLetters(tmp_path)
    letters.keep(letter_of("im", event, "refused", 1, json.dumps(body).encode()))
    remove()
    return gateway, letters, letters.names()[0]


def test_a_dead_letter_loses_deleted_content_on_the_disk(buried):
    gateway, letters, name = buried
    (letters.folder / "0.json").write_text("damaged")
    (letters.folder / "00.json").write_text('{"webhook":"","event":"","why":"","at":1,"body":"a"}')
    asyncio.run(redact_letters(gateway.find_deleted, letters))
    assert payloads(json.loads(letters.read(name).content)) == REDACTED


def test_a_replay_posts_only_checked_messages(buried):
    gateway, letters, name = buried
    gateway.is_reachable = False
    assert "deleted" in asyncio.run(post_letter(gateway.post, letters, name, gateway.find_deleted))
    gateway.is_reachable = True
    assert asyncio.run(post_letter(gateway.post, letters, name, gateway.find_deleted)) == ""
    assert [text.encode() for text in gateway.texts()] == REDACTED
