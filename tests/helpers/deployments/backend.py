"""A backend that calls the API with curl, on the machine of the server."""

import json

MESSAGE = {"from_uid": "ada", "channel_id": "bob", "channel_type": 1, "payload": "aGk="}


def request(key, url, body=None):
    """Return the command for one call."""
    data = f"-H 'content-type: application/json' -d '{json.dumps(body)}'" if body else ""
    return f"curl -sS --fail-with-body -H 'token: {key}' {data} '{url}'"


def call(machine, key, url, body=None):
    return json.loads(machine.run(request(key, url, body)))


def send(machine, key, port=5001):
    """Send one more message from Ada to Bob, and return its sequence."""
    answer = call(machine, key, f"http://127.0.0.1:{port}/message/send", MESSAGE)
    return answer["data"]["message_seq"]


def history(machine, key):
    """Return the sequences of the messages from Ada to Bob."""
    asked = {"login_uid": "ada", "channel_id": "bob", "channel_type": 1, "limit": 100}
    answer = call(machine, key, "http://127.0.0.1:5001/channel/messagesync", asked)
    return [one["message_seq"] for one in answer["messages"]]
