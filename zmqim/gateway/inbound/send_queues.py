"""The inbound part of a session: its rate limit and its send queues. Only `MessageSender`,
`Approvals`, `PublicSends` and `BacklogPacer` change the objects of this module.

A send queue holds the SENDs from one session to one channel.
"""

from __future__ import annotations

from zmqim import limits
from zmqim.bus.messages import Item
from zmqim.chat.features.allowances.refusal import Refusal
from zmqim.gateway.budgets.token_bucket import TokenBucket
from zmqim.gateway.requests.routers import ITEM_OVERHEAD_BYTES
from zmqim.gateway.words.word_list import WordFinding
from zmqim.ids import NodeName
from zmqim.wkproto.packets import Send


class PendingSend:
    """A SEND that has no answer yet."""

    __slots__ = (
        "client_msg_no",
        "client_seq",
        "doubtful",
        "finding",
        "flags",
        "item",
        "proposed",
        "send_queue",
        "since",
        "size",
    )

    def __init__(
        self,
        item: Item,
        send_queue: SendQueue,
        packet: Send,
        client_msg_no: str,
        since: int,
        size: int,
    ) -> None:
        """`item` is the encoded request for the partition, `size` its number of bytes, and `since`
        the time at which the SEND was queued."""
        self.item = item
        self.send_queue = send_queue
        self.client_seq = packet.client_seq
        self.flags = packet.flags
        """The flags of the SEND, which its SENDACK repeats."""
        self.client_msg_no = client_msg_no
        self.since = since
        self.size = size
        self.finding: WordFinding | None = None
        """The words for which the gateway reports the message once it is accepted."""
        self.proposed = False
        """True if a leader may have accepted the latest try."""
        self.doubtful = False
        """True if a leader may have accepted an earlier try, so that a refusal is not final."""


class SendQueue:
    """The SENDs of one session to one channel."""

    __slots__ = (
        "addressee",
        "are_strangers",
        "channel_id",
        "flight",
        "key",
        "needs_system_uid",
        "needs_welcome",
        "open_count",
        "partition",
        "pause",
        "reads_receiver",
        "ready",
        "receiver_owner",
        "refusal",
        "retry_at",
        "router",
        "session",
        "timeout_ms",
        "timer_at",
        "tries",
        "unsent",
    )

    def __init__(self, session: int, channel_id: str, key: bytes, partition: int) -> None:
        """`session` is the session's number, `channel_id` the canonical id, and `key` the channel's
        route key."""
        self.session = session
        self.channel_id = channel_id
        self.key = key
        self.partition = partition
        self.unsent: list[PendingSend] = []
        self.flight: list[PendingSend] = []
        """The batch that waits for answers."""
        self.open_count = 0
        self.ready = False
        self.router: NodeName | None = None
        """The router that has `flight`; None during a pause before a retry."""
        self.tries = 0
        self.pause = limits.NOT_LEADER_RETRY_MS
        self.timeout_ms = limits.REQUEST_RETRY_MS
        self.retry_at = 0
        self.timer_at = 0
        self.reads_receiver = False
        self.are_strangers = True
        """False if the partition has asked for the receiver's row only because of an erasure."""
        self.receiver_owner = -1
        """The owner number in the last read of the receiver's row, or -1 if no leader checks it."""
        self.refusal: Refusal | None = None
        """Set if the last read of the receiver's row has found no account."""
        self.addressee = ""
        """The user whose rules the gateway reads before each batch (`addressee_of`), or ""."""
        self.needs_system_uid = False
        """True if the rule for tenants allows the channel only while a uid is a system uid."""
        self.needs_welcome = False
        """True until the gateway has read for this batch whether the addressee accepts the
        sender."""

    @property
    def idle(self) -> bool:
        """True if no SEND is queued or in flight."""
        return not self.unsent and not self.flight


class Inbound:
    """The rate limit and the send queues of one session."""

    __slots__ = (
        "bucket",
        "has_full_backlog",
        "is_finishing",
        "next_ping_at",
        "refused_in",
        "send_bytes",
        "send_bytes_done",
        "send_queues",
        "sends",
        "sends_done",
        "unapproved",
        "unapproved_bytes",
    )

    def __init__(self, bucket: TokenBucket) -> None:
        self.bucket = bucket
        """A token is a thousandth of a SEND."""
        self.refused_in = -1
        """The last turn of the event loop in which a new SEND was refused as RATE_LIMITED. Later
        SENDs in that turn are refused too, so that none overtakes another."""
        self.send_queues: dict[tuple[int, str], SendQueue] = {}
        """The send queues by channel type and id: the canonical id, and the id that the client
        writes."""
        self.has_full_backlog = False
        self.is_finishing = False
        """True while the gateway still sends the SENDs of a client that has left."""
        self.next_ping_at = 0
        """The time from which a PING may bypass the backlog again."""
        self.sends = 0
        self.send_bytes = 0
        """`sends` and `send_bytes` count all SENDs in send queues, `sends_done` and
        `send_bytes_done` the answered ones."""
        self.sends_done = 0
        self.send_bytes_done = 0
        self.unapproved = 0
        self.unapproved_bytes = 0
        """`unapproved` and `unapproved_bytes` count the SENDs that wait for the application's
        verdict, or for their refusal by `[public]`."""


def batch_of(queue: list[PendingSend]) -> tuple[list[PendingSend], list[PendingSend]]:
    """Split `queue` into the SENDs for the next batch, which fit into one frame, and the rest."""
    size = 0
    for each in queue:
        size += each.size + ITEM_OVERHEAD_BYTES
    if len(queue) <= limits.BATCH_ITEMS_MAX and size <= limits.BATCH_BYTES_MAX:
        return queue, []
    left = limits.BATCH_BYTES_MAX
    count = 0
    for each in queue[: limits.BATCH_ITEMS_MAX]:
        left -= each.size + ITEM_OVERHEAD_BYTES
        if left < 0 and count:
            break
        count += 1
    return queue[:count], queue[count:]
