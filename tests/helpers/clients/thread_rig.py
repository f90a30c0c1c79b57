"""A group with threads, in which the owner has sent message 1."""

import base64
import json

from helpers.clients.group_rig import GroupRig
from helpers.clients.me_rig import ALL_FEATURES

from zmqim.releases import CURRENT


class ThreadRig(GroupRig):
    def __init__(self, release=CURRENT):
        super().__init__(f"{ALL_FEATURES}me.hide_blocked = true\nchat.threads = true", release)
        self.partition, self.ids = self.port.partition, {}
        self.write("owner")

    def attempt(self, user, payload, **fields):
        """Send a message, and return the status and the answer."""
        text = base64.b64encode(json.dumps(payload).encode()).decode()
        usual = {"from_uid": user, "header": {"red_dot": 1}, "as_client": True, **self.group}
        return self.post("/message/send", payload=text, **usual | fields)

    def write(self, user, thread=None, mention=None, **fields):
        """Send a message, and return its sequence."""
        payload = {"thread": thread, "mention": mention and {"uids": [mention]}}
        status, answer = self.attempt(user, payload, **fields)
        assert status == 200, answer
        self.ids.setdefault(answer["data"]["message_seq"], answer["data"]["message_idstr"])
        return answer["data"]["message_seq"]

    def do(self, user, path, **fields):
        response = self.ask(user, path, **fields)
        assert response.status_code == 200, response.text
        return response.json()

    def page(self, user="admin", **fields):
        """Return a page of history by sequence."""
        messages = self.do(user, "/channel/messagesync", **fields)["messages"]
        return {one["message_seq"]: one for one in messages}

    def summary(self, root=1, user="admin"):
        thread = self.page(user)[root].get("thread")
        return thread and (thread["count"], thread["last_message_seq"])

    def unread(self, user):
        """Return the unread count of each followed thread. Check that the overview agrees, and
        that the user can open each unread reply."""
        threads = self.do(user, "/thread/list")["threads"]
        row = self.rows(user).get("Team", {})
        roots = sorted(one["thread_seq"] for one in threads if one["unread"])
        assert row.get("threads", {}).get("unread", []) == roots
        assert row.get("unread_threads", 0) == len(roots)
        for one in threads:
            page = self.page(user, thread=one["thread_seq"], end_message_seq=one["read_seq"])
            assert sum("is_deleted" not in reply for reply in page.values()) >= one["unread"]
        return {one["thread_seq"]: one["unread"] for one in threads}
