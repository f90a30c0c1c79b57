"""Every metric of zmqim, with its type, labels and help text.

docs/reference/metrics.md is generated from this module. The names lack the `zmqim_` at the start,
and counters lack the `_total` at the end. Never change a released name.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final, NamedTuple

HOST: Final = "zmqim up"
GATEWAY: Final = "gateway"
ROUTER: Final = "router"
STORAGE: Final = "storage"
EVERY_PROCESS: Final = "every process"


class Section(NamedTuple):
    """The metrics of one subject. Each mapping has the help texts by name."""

    title: str
    process: str
    """The process that publishes these metrics."""
    gauges: Mapping[str, str] = {}
    histograms: Mapping[str, str] = {}
    counters: Mapping[str, str] = {}
    prefix: str = "zmqim_"


SECTIONS: Final = (
    Section(
        "Health of a host",
        HOST,
        gauges={
            "alert": "1 while this host sees the problem in the label `name`, without a delay. "
            "Otherwise 0.",
            "backup_age_seconds": "Time since this host last made a complete backup "
            '(`step="made"`), or sent one to restic (`step="sent"`). Without a success it counts '
            "from the first try.",
            "backup_missing": "1 if this host has had storage nodes for 30 hours, and has never "
            "tried a backup.",
            "backup_off_site_age_seconds": "Seconds since the moment up to which the restic "
            "repository has all data of this host.",
            "backup_on_data_disk": "1 if the backups of this host are only on the disk of its "
            "data.",
            "disk_sync_median_seconds": "Median time of the storage node's writes in the last 20 "
            "s, from its heartbeats. 0 after too few writes.",
            "problems": "Problems that `zmqim status` shows on this host.",
            "process_recent_deaths": "Times that the process crashed or was killed in the last 10 "
            "minutes.",
            "process_up": "1 if the process serves, 0 if it does not.",
        },
    ),
    Section(
        "Replication between hosts",
        HOST,
        gauges={
            "partitions_underreplicated": "Partitions led on this host with fewer complete copies "
            "than `replicas` in the topology.",
            "replica_lag_bytes": "Approximate size of the log entries that `storage` lacks, as far"
            " as the leaders on this host know. Sum over all hosts by `storage`.",
            "replica_lag_entries": "Log entries that the replica furthest behind on `storage` "
            "lacks, as far as this host knows.",
            "replica_snapshot_bytes": "Bytes that have arrived of the snapshots that `storage` is "
            "receiving. Only its own host knows them.",
            "replicas_catching_up": "Replicas on `storage` that are catching up with a leader on "
            "this host. Sum over all hosts by `storage`.",
            "round_trip_seconds": "Round trip between the storage nodes `node` and `storage`: the "
            "shortest among the last 16 heartbeats.",
        },
    ),
    Section(
        "Connections",
        GATEWAY,
        gauges={
            "gateway_sessions": "Clients that are logged in.",
            "gateway_sessions_connecting": "Connections that are not logged in yet.",
        },
        counters={
            "gateway_connection_faults": "Connections closed because of an exception in the "
            "gateway or in a plug-in.",
            "gateway_connections_turned_away": "Connections rejected because the gateway had "
            "reached its limit of client connections.",
            "gateway_connects": "Logins that succeeded.",
            "gateway_connects_refused_CODE": "Logins that were rejected with the reason code in "
            "the metric's name.",
            "gateway_handshakes_failed": "TLS handshakes that clients did not finish.",
            "gateway_http_turned_away": "HTTP connections and requests rejected because the "
            "listener was full.",
            "gateway_proxy_headers_refused": "Connections from proxies with a missing or invalid "
            "PROXY header.",
        },
    ),
    Section(
        "Closed connections",
        GATEWAY,
        counters={
            "gateway_closed_bad_bytes": "Sessions closed because the client sent unreadable bytes.",
            "gateway_closed_client_left": "Sessions that the client closed.",
            "gateway_closed_connect_timeout": "Connections closed because no CONNECT came in time.",
            "gateway_closed_draining": "Sessions closed because the gateway stopped.",
            "gateway_closed_idle": "Sessions closed because the client was silent for too long.",
            "gateway_closed_kicked": "Sessions closed by a backend, an operator or another login.",
            "gateway_closed_refused": "Connections closed because the login was rejected.",
            "gateway_closed_removed": "Sessions that an operator closed without telling the "
            "client.",
            "gateway_closed_replaced": "Sessions that a new login of the same device replaced.",
            "gateway_closed_too_far_behind": "Sessions closed because the client read too slowly.",
            "gateway_closed_unavailable": "Sessions closed because the gateway could not serve "
            "them.",
            "gateway_closed_unknown_outcome": "Sessions closed because a SEND had no result in "
            "time.",
            "gateway_closed_wrong_order": "Connections closed because the first packet was wrong.",
        },
    ),
    Section(
        "Sending messages",
        GATEWAY,
        gauges={
            "gateway_sends_waiting": "SENDs without a SENDACK.",
        },
        histograms={
            "gateway_send_seconds": "Time from the SEND of a client until its SENDACK.",
            "gateway_write_seconds": "Time until a change by a backend, or by the gateway itself, "
            "is stored.",
        },
        counters={
            "gateway_backend_sends": "Messages from backends (HTTP) that were stored or pushed.",
            "gateway_requests_turned_away": "SENDs and requests rejected because a queue was full.",
            "gateway_sends": "SENDs of clients.",
            "gateway_sends_acknowledged": "SENDs that were stored or pushed.",
            "gateway_sends_bounced": "Messages for routers that the bus could not take, and that "
            "the gateway retries.",
            "gateway_sends_refused": "SENDs that were rejected with a reason code.",
            "gateway_sends_retried": "SENDs that the gateway retried.",
        },
    ),
    Section(
        "Delivering messages",
        GATEWAY,
        gauges={
            "gateway_sessions_asleep": "Closed sessions that their clients can still resume with "
            "incremental sync.",
        },
        histograms={
            "gateway_delivery_seconds": "Time from the timestamp of a message until this gateway "
            "pushes it. The clocks of the hosts must agree.",
        },
        counters={
            "gateway_command_acks_dropped": "Acknowledgements of command messages that were not "
            "stored.",
            "gateway_deliver_repeats": "Messages and stream events from a router that the session "
            "already had, or that were older than those it had.",
            "gateway_events_dropped": "Events that were not pushed, because the client was too "
            "slow or does not support events.",
            "gateway_events_pushed": "Events that were pushed.",
            "gateway_frames_asked_again": "Frames that the gateway asked a router to resend.",
            "gateway_pulls_failed": "Reads of missed messages that failed and are retried.",
            "gateway_push_gaps_read": "Parts of a log in which the gateway looked for missed "
            "pushes.",
            "gateway_pushed": "Messages pushed to clients, counted once for each session.",
            "gateway_pushes_acknowledged": "Pushed messages that the client acknowledged.",
            "gateway_pushes_again": "Messages pushed again because the client had not acknowledged"
            " them.",
            "gateway_pushes_expired": "Messages that expired before they could be pushed.",
            "gateway_pushes_given_up": "Messages that the gateway stopped redelivering, because "
            "the client never acknowledged them.",
            "gateway_resumes": "Reconnects after which incremental sync let the client read only "
            "the changes.",
            "gateway_sessions_lagging": "Times that a session was too slow for its messages.",
            "gateway_stale_lists": "Times that a session with incremental sync was told to read "
            "everything again.",
            "gateway_transient_dropped": "Messages with `no_persist` that a client was too slow to"
            " get.",
        },
    ),
    Section(
        "Requests to the cluster",
        GATEWAY,
        gauges={
            "gateway_partitions_leaderless": "Partitions whose leader has not responded to this "
            "gateway for 5 seconds. Nothing can be read or written there.",
            "gateway_partitions_unprobed": "Partitions whose leader has not responded since the "
            "gateway started.",
            "gateway_requests_waiting": "Requests to partitions without a response, except SENDs.",
            "gateway_routers": "Routers to which the gateway is connected.",
        },
        histograms={
            "gateway_read_seconds": "Time from a read request to a partition until its response.",
        },
        counters={
            "gateway_user_requests": "Requests to partitions on behalf of `/me/` endpoints and "
            "read receipts, without the check of the login.",
        },
    ),
    Section(
        "Throttling and quotas",
        GATEWAY,
        gauges={
            "gateway_users_waiting": "Throttled users whose work waits for its turn.",
        },
        counters={
            "gateway_connections_of_address_refused": "Connections rejected by "
            "`logins_per_address`.",
            "gateway_guests_refused": "Guests rejected by `guests_per_address`, or by a full "
            "gateway.",
            "gateway_sends_too_fast": "SENDs rejected because their client sent too fast.",
            "gateway_slowed_additions_per_day": "Requests rejected by `additions_per_day` of "
            "`[public]`.",
            "gateway_slowed_answers": "Reads of users that waited for memory for a large response.",
            "gateway_slowed_bytes_per_day": "Messages and requests rejected by `bytes_per_day` of "
            "`[public]`.",
            "gateway_slowed_calls": "Requests of users that were rejected with HTTP 429.",
            "gateway_slowed_file_bytes_per_day": "Files rejected by `file_bytes_per_day` of "
            "`[public]`.",
            "gateway_slowed_http_logins": "Requests to `/me/login` that were rejected with HTTP "
            "429.",
            "gateway_slowed_logins": "CONNECTs that waited because their user logged in very "
            "often.",
            "gateway_slowed_messages_per_minute": "Messages and requests rejected by "
            "`messages_per_minute` of `[public]`.",
            "gateway_slowed_requests": "Steps of requests that waited because their user was "
            "throttled.",
            "gateway_slowed_sends": "Times that packets or notifications waited because their user"
            " was throttled.",
            "gateway_slowed_strangers_per_day": "First messages rejected by `strangers_per_day` of"
            " `[public]`.",
        },
    ),
    Section(
        "Files",
        GATEWAY,
        counters={
            "gateway_file_download_bytes": "Bytes of files that the gateway sent.",
            "gateway_file_downloads": "Downloads of files that began.",
            "gateway_file_store_errors": "Uploads and downloads that failed because of the file "
            "store.",
            "gateway_file_upload_bytes": "Bytes of files that the gateway received.",
            "gateway_file_uploads": "Files that were stored, including copies and avatars.",
            "gateway_file_uploads_failed": "Uploads that reached a limit, broke off, or were not "
            "stored.",
        },
    ),
    Section(
        "Presence",
        GATEWAY,
        gauges={
            "gateway_presence_watched": "Channels and members in the presence subscriptions of "
            "this gateway's sessions.",
        },
        counters={
            "gateway_presence_checks": "Reads of a permission to see who is online in a channel.",
            "gateway_presence_events": "Events that told sessions who is online.",
            "gateway_subscriptions_refused": "Presence subscriptions that were invalid or too "
            "large.",
        },
    ),
    Section(
        "Live rooms",
        GATEWAY,
        gauges={
            "gateway_room_viewers": "Viewers of live rooms, counted once for each session and "
            "room.",
            "gateway_room_viewers_slow": "Viewers of live rooms who are too slow and skip messages"
            " now.",
            "gateway_rooms": "Live rooms that have viewers at this gateway.",
        },
        counters={
            "gateway_room_entries": "Times that a viewer entered a live room.",
            "gateway_room_gaps_read": "Reads of a live room's messages that no router has "
            "delivered.",
            "gateway_room_messages_skipped": "Messages that viewers skipped, because a live room "
            "was too fast.",
            "gateway_room_pages_read": "Reads of the newest messages and the pins of a live room.",
            "gateway_room_reads": "Reads for watched live rooms, without those of profiles and "
            "bans.",
            "gateway_room_reads_failed": "Reads for watched live rooms that have failed.",
            "gateway_room_subscribes_refused": "Subscriptions to live rooms that were rejected by "
            "a limit.",
            "gateway_room_writes_refused": "Batches of a live room that a slow viewer did not get.",
        },
    ),
    Section(
        "Push notifications and reminders",
        GATEWAY,
        gauges={
            "notifier_active": "1 in the process that sends the notifications now, otherwise 0.",
            "notifier_devices_waiting": "Devices whose notification waits for a RECVACK or for a "
            "push service.",
        },
        counters={
            "gateway_notifications_badges": "Badge updates without a notification that a push "
            "service accepted.",
            "gateway_notifications_dead_tokens": "Responses of push services that a device token "
            "is no longer valid.",
            "gateway_notifications_failed": "Requests to push services that need a retry.",
            "gateway_notifications_gaps": "Times that the log no longer had the next entries for "
            "notifications.",
            "gateway_notifications_put_off": "Notifications that were postponed because the queue "
            "of their push service was full.",
            "gateway_notifications_refused": "Notifications that a push service rejected "
            "permanently.",
            "gateway_notifications_sent": "Notifications that a push service accepted.",
            "gateway_notifications_skipped": "Notifications that were not needed, for example "
            "after a RECVACK.",
            "gateway_reminders_dropped": "Unread reminders that were dropped because the "
            "application did not accept them.",
            "gateway_reminders_gaps": "Times that the log no longer had the next messages for "
            "reminders.",
            "gateway_reminders_sent": "Unread reminders that the application accepted.",
            "gateway_reminders_skipped": "Times that a conversation got no reminder because too "
            "many of the user's conversations were waiting.",
        },
    ),
    Section(
        "Webhooks and the pre-send hook",
        GATEWAY,
        counters={
            "gateway_hook_allowed": "Messages that `[before_send]` allowed.",
            "gateway_hook_failed": "Messages for which `[before_send]` gave no usable response.",
            "gateway_hook_refused": "Messages that `[before_send]` rejected.",
            "gateway_webhook_dead_letters": "Webhook events that became dead letters.",
            "gateway_webhook_gaps": "Times that the log no longer had the next messages for a "
            "webhook.",
            "gateway_webhook_offline_dropped": "`msg.offline` events that were dropped.",
            "gateway_webhook_offline_too_many": "Messages without a `msg.offline` event, because "
            "their channel has too many members.",
            "gateway_webhook_posts": "Webhook requests that the application accepted.",
            "gateway_webhook_posts_failed": "Webhook requests that failed. Most are retried.",
            "gateway_webhook_statuses_dropped": "`user.onlinestatus` events that were dropped.",
        },
    ),
    Section(
        "Other errors of a gateway",
        GATEWAY,
        counters={
            "gateway_audit_entries_lost": "Audit entries that may only be in the gateway's log.",
            "gateway_messages_ignored": "Unexpected bus messages that the gateway ignored.",
            "gateway_packets_ignored": "Unexpected packets of clients that the gateway ignored.",
            "gateway_packets_without_form": "Packets that were not sent because the client's "
            "protocol cannot express them.",
            "gateway_plugin_faults": "Exceptions in plug-ins.",
            "gateway_text_messages": "Text messages on WebSockets that use the binary protocol.",
            "gateway_wire_errors": "Packets and messages that could not be decoded.",
        },
    ),
    Section(
        "Routing and fan-out",
        ROUTER,
        gauges={
            "router_gateways_reached": "Connected gateways whose sessions the router knows.",
            "router_items_in_flight": "Requests to storage nodes without a response.",
            "router_large_channels": "Channels that are so large that the gateways keep their "
            "lists of receivers.",
            "router_member_snapshots": "Channels whose members the router has cached.",
            "router_notices_waiting": "Notices that wait, for example for the members of their "
            "channel.",
            "router_rooms": "Live rooms that have viewers.",
            "router_sessions": "Sessions on all gateways that the router knows.",
        },
        counters={
            "router_deliveries": "Messages sent to gateways, counted once for each gateway.",
            "router_dirty_dropped": "Records of left-out messages that were dropped together with "
            "their gateway.",
            "router_dirty_marked": "Messages left out for a slow gateway, which reads them from "
            "the log.",
            "router_frames_missing": "Frames that a gateway missed and the router resent.",
            "router_frames_refused": "Frames for gateways that the bus could not take, and that "
            "the router retries.",
            "router_items_refused": "Requests rejected because they could reach no storage node.",
            "router_items_routed": "Requests sent to the leaders of their partitions.",
            "router_kicks": "Sessions closed because of a later login.",
            "router_leader_moves": "Times that a partition got another leader.",
            "router_notice_gaps": "Batches of notices that arrived before an earlier batch.",
            "router_notices": "Notices, with which the leaders report committed changes to the "
            "router.",
            "router_notices_bad": "Notices that could not be decoded.",
            "router_notices_repeated": "Notices that arrived twice.",
            "router_room_deliveries": "Messages and events of live rooms sent to gateways with "
            "viewers.",
            "router_strays": "Unexpected bus messages that the router ignored.",
        },
    ),
    Section(
        "Writes and replication",
        STORAGE,
        gauges={
            "storage_partitions": "Replicas of partitions on this storage node.",
            "storage_partitions_led": "Partitions that this storage node leads.",
            "storage_replicas_stopped": "Replicas that cannot apply their next log entry because "
            "of a bug.",
            "storage_requests_waiting": "Requests that wait for their turn or for their log entry.",
        },
        histograms={
            "storage_commit_seconds": "Time from the arrival of a change at its leader until a "
            "majority of the replicas has it on disk and the leader has applied it.",
        },
        counters={
            "storage_clock_jumps": "Jumps of the wall clock by more than 5 seconds.",
            "storage_elections": "Elections that this storage node started.",
            "storage_fenced": "Raft messages that were dropped because they were invalid, or for a"
            " replica that is not here.",
            "storage_outbox_refused": "Changes that another partition rejected. Always 0 without a"
            " bug.",
            "storage_refused": "Requests that were rejected.",
            "storage_repeats": "Retried requests that needed no second log entry.",
            "storage_rule_errors": "Exceptions in log entries and requests. Always 0 without a "
            "bug.",
            "storage_snapshot_bytes_sent": "Bytes of snapshots sent to other storage nodes.",
            "storage_snapshots_abandoned": "Snapshots from other storage nodes that did not arrive"
            " completely.",
            "storage_snapshots_installed": "Snapshots from other storage nodes that replaced a "
            "replica here.",
            "storage_snapshots_opened": "Snapshots opened for other storage nodes.",
            "storage_stale_lives": "Connections from a process of a storage node that has "
            "restarted since.",
            "storage_step_downs": "Times that this storage node stepped down as the leader of a "
            "partition.",
            "storage_strays": "Unexpected bus messages that the storage node ignored.",
        },
    ),
    Section(
        "Disk and segments",
        STORAGE,
        gauges={
            "storage_disk_free_bytes": "Free space of the disk.",
            "storage_disk_free_min_bytes": "Free space below which other storage nodes lead the "
            "partitions, or messages are rejected (`disk_free_min_bytes`).",
            "storage_disk_free_warn_bytes": "Free space below which `zmqim status` warns "
            "(`disk_free_warn_bytes`).",
            "storage_disk_size_bytes": "Size of the disk's file system.",
            "storage_journal_bytes": "Size of the log on disk.",
            "storage_segment_bytes": "Size of the segments.",
            "storage_segments": "Segments, the immutable files with the old messages.",
        },
        histograms={
            "storage_sync_seconds": "Time that a write of log entries took, with the sync of the "
            "disk.",
        },
        counters={
            "storage_journal_entries": "Log entries written.",
            "storage_journal_syncs": "Writes of log entries, each with one sync of the disk.",
            "storage_segments_written": "Segments written.",
        },
    ),
    Section(
        "Reads and search",
        STORAGE,
        gauges={
            "storage_reads_waiting": "Reads that wait for their turn.",
            "storage_searches_long": "Long searches that the indexer runs beside the short ones.",
            "storage_searches_open": "Searches of one partition that have no result yet.",
            "storage_unconfirmed_answer_bytes": "Size of the large responses on their way to "
            "gateways. It is high if a gateway or a router is behind.",
        },
        counters={
            "storage_read_work": "Work of all reads, in rows. 2 KB count as one row. It rises fast"
            " if somebody reads much.",
            "storage_reads": "Requests that read data. Each slice of a large read counts.",
            "storage_reads_delayed": "Reads that waited for a later turn because of other reads.",
            "storage_reads_expired": "Reads that were dropped because they had timed out. The "
            "storage node is overloaded.",
            "storage_reads_large": "Large reads, which take turns with each other.",
            "storage_reads_repeated": "Retries that were dropped because the first read still "
            "waited, for more than a second.",
            "storage_reads_shed": "Reads that were rejected because too many reads waited.",
            "storage_searches": "Searches of one partition that were answered.",
            "storage_searches_incomplete": "Searches of one partition with an incomplete result, "
            "for example because they ran out of time or the index was behind.",
        },
    ),
    Section(
        "Corruption",
        STORAGE,
        gauges={
            "storage_damages": "Corrupt parts that are not repaired.",
        },
        counters={
            "storage_audit_bytes": "Bytes that the auditor has read to find corruption.",
            "storage_audit_damages": "Corrupt parts found in the stored data.",
            "storage_audit_passes": "Times that the auditor has read all data.",
            "storage_digest_mismatches": "Times that replicas had different rows after the same "
            "log entry.",
            "storage_segment_parts_mended": "Corrupt parts of segments that were replaced from "
            "another storage node.",
            "storage_segment_parts_sent": "Parts of segments sent to storage nodes where they are "
            "corrupt.",
            "storage_segments_differ": "Segments that differed from those of the leader.",
        },
    ),
    Section(
        "Build",
        EVERY_PROCESS,
        gauges={
            "build_info": "Always 1. The labels have the version of the process, and whether it is"
            " compiled.",
        },
    ),
    Section(
        "Memory, CPU and open files",
        EVERY_PROCESS,
        gauges={
            "process_max_fds": "Maximum number of open files.",
            "process_open_fds": "Number of open files.",
            "process_resident_memory_bytes": "Resident memory size in bytes.",
            "process_start_time_seconds": "Start time of the process, in seconds since 1970.",
            "process_virtual_memory_bytes": "Virtual memory size in bytes.",
        },
        counters={
            "process_cpu_seconds": "User and system CPU time in seconds.",
        },
        prefix="",
    ),
    Section(
        "The bus",
        EVERY_PROCESS,
        counters={
            "bus_bytes_received": "Bytes received from other processes.",
            "bus_bytes_sent": "Bytes sent to other processes.",
            "bus_connects": "Connections to other processes that opened.",
            "bus_disconnects": "Connections to other processes that closed.",
            "bus_frames_received": "Frames received from other processes.",
            "bus_frames_sent": "Frames sent to other processes.",
            "bus_handshakes_failed": "Bus connections that closed during the handshake, for "
            "example because of another bus key.",
            "bus_leaving": "Handshakes that arrived while this process was stopping.",
            "bus_messages_dropped_with_link": "Queued messages that were dropped because their "
            "link broke.",
            "bus_name_taken": "Handshakes that were rejected because another process with this "
            "name still runs.",
            "bus_out_of_order": "Messages that arrived in a state of their link that does not "
            "allow them.",
            "bus_sends_again": "Frames that waited because the connection was full or not open.",
            "bus_sends_queue_full": "Messages that were dropped because the queue of their link "
            "was full.",
            "bus_sends_too_large": "Messages that were dropped because they fit into no frame.",
            "bus_sends_unreachable": "Frames for a connection that had closed.",
            "bus_sends_without_link": "Messages for a process to which no link was up.",
            "bus_stale_frame": "Frames of a link that had ended, or of a process that had left.",
            "bus_turns": "Iterations of this process's event loop.",
            "bus_wrong_name": "Handshake replies from another process than the topology specifies "
            "for this address.",
        },
    ),
    Section(
        "Invalid data on the bus",
        EVERY_PROCESS,
        counters={
            "bus_bad_body": "Bus messages whose body did not fit their type.",
            "bus_bad_checksum": "Frames with a wrong checksum.",
            "bus_bad_cluster": "Frames from processes of another cluster.",
            "bus_bad_descriptions": "Invalid cluster descriptions from other processes.",
            "bus_bad_frame": "Frames that were invalid for a reason that has no counter of its "
            "own.",
            "bus_bad_heartbeat": "Published messages that were not a valid heartbeat of their "
            "sender.",
            "bus_bad_hello": "Handshakes whose process name, incarnation and connection did not "
            "agree.",
            "bus_bad_length": "Frames that were too short for their header or for a message.",
            "bus_bad_magic": "Frames that did not come from zmqim.",
            "bus_bad_parts": "Bus messages with unexpected ZeroMQ message parts.",
            "bus_bad_piece": "Pieces of a large frame that did not continue the earlier pieces.",
            "bus_bad_publisher_addresses": "Heartbeat addresses of other processes that could not "
            "be subscribed to.",
            "bus_bad_type": "Bus messages with an unknown type, for example from a newer version.",
            "bus_bad_version": "Frames with another version of the bus protocol.",
            "bus_bad_welcome": "Handshake replies that named another incarnation of the process "
            "than their frame.",
        },
    ),
)

LABELS: Final[Mapping[str, tuple[str, ...]]] = {
    "alert": ("name",),
    "backup_age_seconds": ("step",),
    "build_info": ("compiled", "version"),
    "disk_sync_median_seconds": ("node",),
    "process_recent_deaths": ("node",),
    "process_up": ("node", "role"),
    "replica_lag_bytes": ("storage",),
    "replica_lag_entries": ("storage",),
    "replica_snapshot_bytes": ("storage",),
    "replicas_catching_up": ("storage",),
    "round_trip_seconds": ("node", "storage"),
}
"""The labels of the metrics that have some. `zmqim up` adds `node` to the metrics of a process."""

HELP: Final = {
    name: text
    for one in SECTIONS
    for name, text in {**one.gauges, **one.histograms, **one.counters}.items()
}
"""The help text of each metric, by name."""


def declared_name(name: str) -> str:
    """Return the key in HELP of a metric's name. A number at its end is a reason code."""
    return re.sub(r"_\d+$", "_CODE", name.removesuffix("_total"))
