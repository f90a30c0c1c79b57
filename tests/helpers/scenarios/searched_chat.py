"""A random chat, in which each search must find what a plain scan of the history finds."""

import json
from base64 import b64decode, b64encode
from random import Random

USER_SEARCH = "/plugins/wk.plugin.search/usersearch"
SEARCH = "/plugins/wk.plugin.search/search"
USERS = ("ann", "bob", "cat")
GROUPS = ("red", "green", "blue")
PIECES = ("北", "京", "的", "北京", "서울", "。", " Hello ", " world ", "12", "3", "🙂")
SEARCHED = ("北", "北京", "京的", "울", "hel", "WORLD 的", "23", "🙂", "")


def payload_of(content, **more):
    return b64encode(json.dumps({"type": 1, "content": content, **more}).encode()).decode()


def content_in(message):
    return json.loads(b64decode(message["payload"]))["content"]


def place_and_text(message):
    return message["channel_id"], message["message_seq"], content_in(message)


class SearchedChat:
    """`api` has `post` and `done`, as `HttpRig` and `Api` have."""

    def __init__(self, api, seed):
        self.api, self.random = api, Random(seed)
        self.channels = {uid: {(1, peer) for peer in USERS if peer != uid} for uid in USERS}
        self.sent = []
        self.edits = self.found = 0
        for group in GROUPS:
            members = self.random.sample(USERS, 2)
            api.done("/channel", channel_id=group, channel_type=2, subscribers=members)
            for uid in members:
                self.channels[uid].add((2, group))
        self.send()

    def act(self, count):
        actions = [self.send, self.edit, self.recall, self.delete, self.join, self.leave]
        for action in self.random.choices(actions, [10, 5, 1, 1, 2, 2], k=count):
            action()

    def _payload(self):
        return payload_of("".join(self.random.choices(PIECES, k=5)))

    def send(self):
        uid = self.random.choice(USERS)
        channel_type, channel_id = self.random.choice(sorted(self.channels[uid]))
        channel = {"channel_type": channel_type, "channel_id": channel_id}
        status, answer = self.api.post(
            "/message/send", **channel, from_uid=uid, payload=self._payload()
        )
        if status == 200:
            names = {**channel, "login_uid": uid, "message_id": answer["data"]["message_id"]}
            self.sent.append({**names, "expected_version": "0"})

    def edit(self, message=None):
        message, request_id = message or self.random.choice(self.sent), str(self.random.random())
        status, answer = self.api.post(
            "/message/update", **message, payload=self._payload(), request_id=request_id
        )
        if status == 200:
            message["expected_version"] = answer["data"]["version"]
            self.edits += 1

    def recall(self):
        status, answer = self.api.post("/message/recall", **self.random.choice(self.sent))
        assert status in (200, 403, 404), answer

    def delete(self):
        message = self.random.choice(self.sent)
        if self.random.random() < 0.3:
            self.api.done("/channel/clear", **message, message_seq=2)
        else:
            self.api.done("/message/delete", **message, message_ids=[message["message_id"]])

    def join(self):
        uid, group = self._change_member("add")
        self.channels[uid].add((2, group))

    def leave(self):
        _, group = self._change_member("remove")
        for message in [one for one in self.sent if one["channel_id"] == group][-2:]:
            self.edit(message)

    def _change_member(self, how):
        uid, group = self.random.choice(USERS), self.random.choice(GROUPS)
        path = f"/channel/subscriber_{how}"
        self.api.done(path, channel_id=group, channel_type=2, subscribers=[uid])
        return uid, group

    def _history(self, uid):
        for channel_type, channel_id in self.channels[uid]:
            channel = {"channel_type": channel_type, "channel_id": channel_id}
            page = self.api.done("/channel/messagesync", **channel, login_uid=uid, limit=1_000)
            yield from [place_and_text(one) for one in page["messages"] if "is_deleted" not in one]

    def compare(self):
        """Fail if a search differs from the scan. Return False if an answer is incomplete."""
        for uid in USERS:
            history = sorted(self._history(uid))
            for text in self.random.sample(SEARCHED, 3):
                words = text.lower().split()
                wanted = [one for one in history if all(word in one[2].lower() for word in words)]
                found = []
                for page in range(1, len(wanted) // 15 + 2):
                    answer = self.api.done(
                        USER_SEARCH, uid=uid, payload={"content": text}, page=page, limit=15
                    )
                    found += map(place_and_text, answer["messages"])
                    assert set(found) <= set(wanted), (uid, text)
                    if answer["incomplete"]:
                        return False
                    assert answer["total"] == len(wanted), (uid, text)
                assert sorted(found) == wanted, (uid, text)
                self.found += len(found)
        return True
