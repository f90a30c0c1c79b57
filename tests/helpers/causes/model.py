"""Says what the viewer must get from each reader. This follows the manual, for a topology
with the defaults of 0.7, and shares no code with the product."""

from dataclasses import dataclass, field

VIEWER, AUTHOR, OTHER = "viewer", "author", "other"
KINDS = ("plain", "mention", "reply", "stream", "file")
ROOT = 1
"""The viewer's first message, under which each reply stands."""


@dataclass
class Message:
    sequence: int
    sender: str
    kind: str
    expires: bool
    exists: bool = True


@dataclass
class Model:
    """One channel. Each number is the last sequence at the moment of an event."""

    is_chat_of_two: bool
    messages: list[Message] = field(default_factory=list)
    blocks_author: bool = False
    is_author_erased: bool = False
    hides_history: bool = False
    follows_root: bool = True
    left_at: int | None = None
    joined_at: int = 0
    hidden_upto: int = 0
    deleted_at: int = 0

    @property
    def last(self):
        return len(self.messages)

    def end(self, is_hit):
        """Let messages end for everybody."""
        for message in filter(is_hit, self.messages):
            message.exists = False

    def leave(self):
        if self.left_at is None:
            self.left_at, self.follows_root = self.last, False

    def join(self):
        self.left_at, self.joined_at = None, self.last
        if self.hides_history:
            self.hidden_upto = self.last

    def opens(self, message):
        """Return True if the viewer can read the content of a message."""
        is_before_leaving = self.left_at is None or message.sequence <= self.left_at
        return message.exists and is_before_leaving and message.sequence > self.hidden_upto

    def shows(self, message):
        """Return True if an app shows the message. In the history, the app does this hiding."""
        is_blocked = self.blocks_author and message.sender == AUTHOR and not self.is_chat_of_two
        return self.opens(message) and not is_blocked and message.sequence > self.deleted_at

    def is_unread(self, message):
        is_new = self.left_at is None and message.sequence > self.joined_at
        is_followed = message.kind != "reply" or self.follows_root
        return self.shows(message) and message.sender != VIEWER and is_new and is_followed

    def those(self, is_chosen, kinds=KINDS):
        return [one.sequence for one in self.messages if one.kind in kinds and is_chosen(one)]

    def expected(self):
        """Return the right value for each reader."""
        opened = self.those(self.opens)
        unread = self.those(self.is_unread, set(KINDS) - {"reply"})
        threads = int(bool(self.those(self.is_unread, ["reply"])))
        return {
            "history": opened,
            "look-up": opened,
            "thread": self.those(self.opens, ["reply"]),
            "search": opened,
            "files": self.those(self.opens, ["file"]),
            "pins": opened if self.left_at is None else [],
            "export": self.those(lambda one: one.exists and one.sender == AUTHOR),
            "overview": (len(unread), bool(self.those(self.is_unread, ["mention"])), threads),
            "list of v2": len(unread),
            "list of v3": len(unread),
            "hidden previews": [],
            "badge": len(unread) + threads,
            "notification": self.those(
                lambda one: one is self.messages[-1] and self.is_unread(one)
            ),
        }

    def expected_in_app(self):
        """Return the messages and the count that the JavaScript client shows."""
        return {"messages": self.those(self.shows), "unread": self.expected()["badge"]}
