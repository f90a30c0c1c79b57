"""Messages with buttons, and the answers of their presses."""

import asyncio

import pytest

from zmqim.client import Button, Message, UsageError, text_payload
from zmqim.client.messages import BUTTONS_MAX, payload_bytes


def message_with(payload):
    return Message(77, 3, "bot", "bot", 1, payload_bytes(payload), 0, "number")


def test_a_press_answers_with_the_text_and_the_value_of_its_button():
    sent = []

    async def send(channel_id, payload, channel_type, **_):
        sent.append(message_with(payload))

    question = message_with(text_payload("Tea?", buttons=["No", Button("Yes", "tea:1")]))
    assert question.buttons == (Button("No", "No"), Button("Yes", "tea:1"))
    asyncio.run(question.answered_by(send).press(question.buttons[1]))
    assert [(one.text, one.pressed, one.reply_to) for one in sent] == [("Yes", "tea:1", 3)]
    assert question.pressed == ""


@pytest.mark.parametrize(
    "junk", [None, 5, "a", {"text": "a"}, [1, None, {"text": 2}, {"text": " "}]]
)
def test_a_strange_payload_has_no_buttons_and_no_press(junk):
    message = message_with({"buttons": junk, "pressed": junk, "reply": junk})
    assert (message.buttons, message.pressed) == ((), "")


def test_a_sender_learns_of_buttons_that_would_not_show():
    for buttons in (["a"] * (BUTTONS_MAX + 1), [""]):
        with pytest.raises(UsageError):
            text_payload("Tea?", buttons=buttons)
    with pytest.raises(TypeError):
        text_payload("Tea?", buttons="Yes")
