"""Every metric of zmqim, with its help text.

The names lack the `zmqim_` at the start, and counters lack the `_total` at the end. A metric whose
name ends with neither `_seconds` nor `_bytes` is a number of things.
"""

from __future__ import annotations

from typing import Final

HELP: Final = {
    # Every process.
    "build_info": "Always 1. The labels have the build that the process runs.",
    "bus_bad_descriptions": "Descriptions of the cluster from other processes that had faults.",
    "bus_bad_parts": "Messages of the bus whose parts were not as they must be.",
    "bus_bad_publisher_addresses": "Addresses of other processes that cannot be subscribed to.",
    "bus_bytes_received": "Bytes received from other processes.",
    "bus_bytes_sent": "Bytes sent to other processes.",
    "bus_connects": "Connections to other processes that opened.",
    "bus_disconnects": "Connections to other processes that closed.",
    "bus_frames_received": "Frames received from other processes.",
    "bus_frames_sent": "Frames sent to other processes.",
    "bus_handshakes_failed": "Connections of the bus that ended during the handshake, for example "
    "because of another bus key.",
    "bus_messages_dropped_with_link": "Messages that waited for a process whose link broke.",
    "bus_sends_again": "Frames that waited because the connection was full or not open.",
    "bus_sends_unreachable": "Frames for a connection that had closed.",
    # Gateways.
    "gateway_backend_sends": "Messages of backends (HTTP) that were stored or pushed.",
    "gateway_closed_bad_bytes": "Sessions closed because the client sent unreadable bytes.",
    "gateway_closed_client_left": "Sessions that the client ended.",
    "gateway_closed_connect_timeout": "Connections closed because no CONNECT came in time.",
    "gateway_closed_draining": "Sessions closed because the gateway stopped.",
    "gateway_closed_idle": "Sessions closed because the client was silent for too long.",
    "gateway_closed_kicked": "Sessions ended by a backend, an operator or another login.",
    "gateway_closed_refused": "Connections closed because the login was refused.",
    "gateway_closed_removed": "Sessions that an operator closed without telling the client.",
    "gateway_closed_replaced": "Sessions that a new login of the same device replaced.",
    "gateway_closed_too_far_behind": "Sessions closed because the client read too slowly.",
    "gateway_closed_unavailable": "Sessions closed because the gateway could not serve them.",
    "gateway_closed_unknown_outcome": "Sessions closed because a SEND had no answer in time.",
    "gateway_closed_wrong_order": "Connections closed because the first packet was wrong.",
    "gateway_command_acks_dropped": "Acknowledgements of commands that were not stored.",
    "gateway_connection_faults": "Connections closed because the code of the gateway or of a "
    "plug-in failed.",
    "gateway_connections_turned_away": "Connections refused because all client connections were "
    "taken.",
    "gateway_connects": "Logins that succeeded.",
    "gateway_deliver_repeats": "Messages and events of streams that a router sent although the "
    "session had them, or later ones.",
    "gateway_delivery_seconds": "Time from the time stamp of a message until this gateway pushes "
    "it. The clocks of the hosts must agree.",
    "gateway_events_dropped": "Events of streams that were not pushed, because the client was too "
    "slow or does not know events.",
    "gateway_events_pushed": "Events of streams that were pushed.",
    "gateway_frames_asked_again": "Frames that the gateway asked a router to repeat.",
    "gateway_handshakes_failed": "TLS handshakes that clients did not finish.",
    "gateway_hook_allowed": "Messages that the application of [before_send] allowed.",
    "gateway_hook_failed": "Messages for which the application of [before_send] gave no usable "
    "answer.",
    "gateway_hook_refused": "Messages that the application of [before_send] refused.",
    "gateway_messages_ignored": "Messages of other processes that no gateway expects.",
    "gateway_packets_ignored": "Packets of clients that no client should send.",
    "gateway_packets_without_form": "Packets that the protocol of the client cannot express.",
    "gateway_partitions_leaderless": "Partitions whose leader has not answered this gateway for 5 "
    "seconds. Nothing can be read or written there.",
    "gateway_partitions_unprobed": "Partitions whose leader has not answered since the start.",
    "gateway_plugin_faults": "Exceptions of plug-ins.",
    "gateway_proxy_headers_refused": "Connections of proxies with a missing or wrong PROXY header.",
    "gateway_pulls_failed": "Reads of missed messages that failed and are tried again.",
    "gateway_pushed": "Messages pushed to sessions, each session counted.",
    "gateway_pushes_acknowledged": "Pushed messages that the client acknowledged.",
    "gateway_pushes_again": "Messages pushed again because the client had not acknowledged them.",
    "gateway_pushes_expired": "Messages that expired before they could be pushed.",
    "gateway_pushes_given_up": "Messages that are not pushed again any more, because the client "
    "never acknowledged them.",
    "gateway_read_seconds": "Time from a read of a partition until its answer.",
    "gateway_requests_waiting": "Requests to partitions without an answer, except SENDs.",
    "gateway_routers": "Routers to which the gateway is linked.",
    "gateway_send_seconds": "Time from the SEND of a client until its SENDACK.",
    "gateway_sends": "SENDs of clients.",
    "gateway_sends_acknowledged": "SENDs that were stored or pushed.",
    "gateway_sends_bounced": "Messages for routers that the bus refused and the gateway repeats.",
    "gateway_sends_refused": "SENDs that were refused with a reason.",
    "gateway_sends_retried": "SENDs that the gateway sent to a partition again.",
    "gateway_sends_waiting": "SENDs without a SENDACK.",
    "gateway_sessions": "Clients that are logged in.",
    "gateway_sessions_connecting": "Connections that are not logged in yet.",
    "gateway_sessions_lagging": "Times that a session was too slow for its messages.",
    "gateway_text_messages": "Text messages on WebSockets that use the binary protocol.",
    "gateway_transient_dropped": "Messages with no_persist that a client was too slow to get.",
    "gateway_webhook_dead_letters": "Events that became dead letters.",
    "gateway_webhook_gaps": "Times that the log no longer had the next messages for a webhook.",
    "gateway_webhook_offline_dropped": "Events msg.offline that were dropped.",
    "gateway_webhook_offline_too_many": "Messages without msg.offline, because their channel has "
    "too many members.",
    "gateway_webhook_posts": "Calls of webhooks that the application accepted.",
    "gateway_webhook_posts_failed": "Calls of webhooks that failed. Most are repeated.",
    "gateway_webhook_statuses_dropped": "Events user.onlinestatus that were dropped.",
    "gateway_wire_errors": "Packets and messages that could not be decoded.",
    "gateway_write_seconds": "Time from a change that a backend or the gateway itself makes until "
    "it is stored.",
    # Routers.
    "router_deliveries": "Messages sent to gateways, each gateway counted.",
    "router_dirty_dropped": "Notes about left-out messages that were dropped with their gateway.",
    "router_dirty_marked": "Messages left out for a slow gateway, which reads them from the log.",
    "router_frames_missing": "Frames that a gateway missed and the router repeated.",
    "router_frames_refused": "Frames for gateways that the bus refused and the router repeats.",
    "router_gateways_reached": "Linked gateways whose sessions the router knows.",
    "router_items_in_flight": "Requests that storages have not answered.",
    "router_items_refused": "Requests refused because no storage could get them.",
    "router_items_routed": "Requests sent to the leaders of their partitions.",
    "router_kicks": "Sessions ended because of a later login.",
    "router_large_channels": "Channels that are so large that gateways keep their lists.",
    "router_leader_moves": "Times that a partition got another leader.",
    "router_member_snapshots": "Channels whose members the router knows.",
    "router_notice_gaps": "Batches of notices that came before an earlier batch.",
    "router_notices": "Notices of committed changes from the leaders.",
    "router_notices_bad": "Notices that could not be decoded.",
    "router_notices_repeated": "Notices that came again.",
    "router_notices_waiting": "Notices that wait, for example for the members of their channel.",
    "router_sessions": "Sessions on all gateways that the router knows.",
    "router_strays": "Messages that no router expects.",
    # Storages.
    "storage_audit_bytes": "Bytes that the auditor has read.",
    "storage_audit_damages": "Damages found in the stored data.",
    "storage_audit_passes": "Times that the auditor has read all data.",
    "storage_clock_jumps": "Jumps of the wall clock.",
    "storage_commit_seconds": "Time from the arrival of a change at its leader until a majority of "
    "the replicas has it on disk and the leader has applied it.",
    "storage_damages": "Damages that are not repaired.",
    "storage_digest_mismatches": "Times that replicas had different rows after the same log entry.",
    "storage_disk_free_bytes": "Free space of the disk.",
    "storage_disk_free_min_bytes": "Free space below which other storages lead the partitions, or "
    "messages are refused (disk_free_min_bytes).",
    "storage_disk_free_warn_bytes": "Free space below which an operator should make room "
    "(disk_free_warn_bytes).",
    "storage_disk_size_bytes": "Size of the disk's file system.",
    "storage_elections": "Elections that this storage started.",
    "storage_fenced": "Messages for replicas that are not here any more.",
    "storage_journal_bytes": "Size of the log on disk.",
    "storage_journal_entries": "Log entries written.",
    "storage_journal_syncs": "Writes of log entries, each with one sync of the disk.",
    "storage_outbox_refused": "Changes that another partition refused. Always 0 without a bug.",
    "storage_partitions": "Replicas of partitions on this storage.",
    "storage_partitions_led": "Partitions that this storage leads.",
    "storage_reads": "Requests that read data.",
    "storage_refused": "Requests that were refused.",
    "storage_repeats": "Repeated requests that needed no second log entry.",
    "storage_requests_waiting": "Requests that wait for their turn or for their log entry.",
    "storage_segment_bytes": "Size of the segments.",
    "storage_segment_parts_mended": "Damaged parts of segments that came from another storage.",
    "storage_segment_parts_sent": "Parts of segments sent to storages where they are damaged.",
    "storage_segments": "Segments, which have the old messages.",
    "storage_segments_differ": "Segments that differed from those of the leader.",
    "storage_segments_written": "Segments written.",
    "storage_snapshot_bytes_sent": "Bytes of snapshots sent to other storages.",
    "storage_snapshots_abandoned": "Snapshots of other storages that did not arrive completely.",
    "storage_snapshots_installed": "Snapshots of other storages that replaced a replica here.",
    "storage_snapshots_opened": "Snapshots for other storages.",
    "storage_stale_lives": "Connections of storages that have started again since.",
    "storage_step_downs": "Times that this storage stopped leading a partition.",
    "storage_strays": "Messages that no storage expects.",
    "storage_sync_seconds": "Time that a write of log entries took, with the sync of the disk.",
    # Hosts: `zmqim up` knows these.
    "partitions_underreplicated": "Partitions led on this host with fewer complete copies than "
    "`replicas` in the topology.",
    "problems": "Problems that `zmqim status` shows on this host.",
    "process_up": "1 if the process serves, 0 if it does not.",
    "replica_lag_entries": "Log entries that the storage's replica furthest behind lacks, as far "
    "as this host knows.",
}
"""The help text of each metric, by name."""
