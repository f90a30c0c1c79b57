"""The one list of problems. It feeds `zmqim status`, the metric `zmqim_alert`, and the alerts.

To add a problem, add one `Kind` here. Its docstring is its runbook in docs/reference/alerts.md. If
a process reports the problem or note, give the kind `begins`. Otherwise return a `Problem` of this
kind in `merged` or `ask_all`. Never change a released name.
"""

from __future__ import annotations

import re
from typing import Final

from zmqim.node.status.problem import Harm, Kind, always, never

_STATUS: Final = "Run `zmqim status` on that host."
_BACKUP: Final = "`zmqim status` says why. Remove the cause, then run `zmqim backup run`."

DISK_FULL: Final = Kind(
    "disk_full",
    "The data disk is full, so this host rejects messages or uploads.",
    "Free up space on that disk.",
    fails_check=always,
    begins="the disk is nearly full",
    harm=Harm.OUTAGE,
)
"""The disk has less than `disk_free_min_bytes` free. A partition rejects each change with reason
15, unless a majority of its replicas has this space. Users can still log in and read. Deleting
messages needs space too, so free up space first:

1. Remove files of other programs, or enlarge the disk. If you cannot, delete
   `<data>/<storage>/reserve` while the storage node runs, which frees 160 MiB.
2. Run `zmqim segment seal` at once. It frees the space of old rows and log entries.
3. Shorten `[retention]`, or add a storage node. `zmqim apply` works on a nearly full disk.

The storage node creates `reserve` again when it has enough space. Without this file, it cannot
start on a completely full disk.

Do not lower `disk_free_min_bytes` instead. LevelDB needs this space to merge its files. If the disk
fills completely, the storage node stops. Until then, it still stores messages as a follower. For a
storage node that is down, its last report of free space counts.
"""
DISK_FILLING: Final = Kind(
    "disk_filling",
    "The data disk is filling up.",
    "Free up space on that disk.",
    minutes=2,
    is_common=True,
    causes=(DISK_FULL,),
    fails_check=always,
    begins="the disk is filling up",
    harm=Harm.RISK,
)
"""The disk has less than `disk_free_warn_bytes` free. The chat still works. Check the inodes too,
with `df -i`. `disk_full` has the steps."""
BACKUP_DISK_FILLING: Final = Kind(
    "backup_disk_filling",
    "The backup disk is filling up.",
    "Free up space on that disk, or lower `keep` in [backup].",
    is_common=True,
    causes=(DISK_FULL,),
    is_partial=True,  # Backups can fit on such a disk for months, and fail for other reasons.
    harm=Harm.RISK,
)
"""The disk of `folder` in `[backup]` has less than `disk_free_warn_bytes` free."""
DISK_SLOW: Final = Kind(
    "disk_slow",
    "A disk is slow, and messages wait for it.",
    "Find out what keeps the disk busy.",
    minutes=3,
    is_common=True,
    causes=(DISK_FULL,),
    is_partial=True,
    fails_check=always,
    harm=Harm.RISK,
)
"""Half of a storage node's writes in the last 20 s took 200 ms or more. `zmqim doctor` measures the
disk, and `iotop` shows which program keeps it busy.

No acknowledged message is lost. If a majority of the disks needs 500 ms or more for a write,
leaders change and partitions can stop. The cluster recovers by itself when the disks are fast
again. Until `zmqim status` names the disk, it may call the storage node overloaded.

These are measurements of three storage nodes under a light load:

| a write takes | one slow disk | two slow disks | three slow disks |
|---|---|---|---|
| 300 ms | some messages wait 2 s | messages wait up to 2 s | messages wait 2 s |
| 500 ms | some wait 4 s | leaders change; messages wait up to 5 s | messages wait 4 s |
| 700 ms | leaders change; some wait 4 s | some partitions pause | messages wait up to 5 s |
| 1 s | leaders change; some wait 5 s | many partitions stop | messages wait 5 s |
| 2 s | the other nodes lead | nearly all partitions stop | messages wait 14 s, or fail |
"""

DATA_LOST: Final = Kind(
    "data_lost",
    "The data folder has lost its data, so zmqim does not serve on this host.",
    "Stop zmqim. Mount the volume and start again, or else restore a backup, unless other hosts"
    " have the data: `one-server restore`, or without that script `zmqim backup restore`.",
    minutes=0,
    fails_check=always,
    begins=".* lost data or set damaged data aside, and no other storage",
    harm=Harm.OUTAGE,
)
"""`zmqim up` found no data, although this host has had data before. It does not start an empty
chat, unless you run `zmqim up --allow-empty`. zmqim also notices within seconds if the data goes
while the chat runs. [The data folder is lost](../operate/lost-data.md) has the steps.

You get one alert, however often the service retries the start. The alert ends when the chat serves.
A host that cannot start stays silent if another host runs, because the running hosts report it.
"""
CUT_OFF: Final = Kind(
    "cut_off",
    "This host sees no majority of the hosts: it is cut off, its processes are down, or they are.",
    "Run `zmqim status` on this host and on the others, and check the network.",
    minutes=2,
    causes=(DISK_FULL,),
    fails_check=always,
    is_in_status=False,
    harm=Harm.OUTAGE,
)
"""A host without a majority cannot know whether it is in a network partition or the other hosts are
down. It sends this alert only if `[alerts]` has no heartbeat, or if the host still serves.
Otherwise the other hosts or the heartbeat's monitor alert you. So without a heartbeat, one network
partition can cause two alerts."""
HOST_DOWN: Final = Kind(
    "host_down",
    "A host does not answer: it is down, stopped or cut off.",
    "Check that machine and its network, and start zmqim there.",
    minutes=2,
    is_of_cluster=True,
    causes=(DISK_FULL,),
    is_partial=True,
    tells_each=True,
    fails_check=always,
)
"""`zmqim status` has one of these messages:

- *zmqim was stopped on host right*: Start zmqim there.
- *No process of host right answers*: Check the network and the firewall, and run `zmqim status` on
  that host.
- *This host (left) reaches no other host*: Check the network of this host first.

The other hosts continue if they have a majority of the replicas. The cluster recovers some seconds
after you repair the network.
"""
PROCESS_DOWN: Final = Kind(
    "process_down",
    "A process does not serve.",
    "`zmqim status` on its host says why. Remove the cause, then run `zmqim restart NAME`.",
    minutes=2,
    is_of_cluster=True,
    causes=(DISK_FULL, DATA_LOST, DISK_SLOW, HOST_DOWN),
    is_partial=True,
    tells_each=True,
    fails_check=always,
)
"""`zmqim up` restarts a process that ends. `zmqim status` says why the process is down or starting:

- *its last process was ended by SIGKILL*: Somebody killed it, or the machine had no memory left.
  Look for *Out of memory* in `dmesg`.
- *was ended by SIGABRT*: A library has ended the process. Please report the end of
  `logs/NAME.stderr`.
- *it does not answer yet*: The storage node opens its data. If this stays, check the disk with
  `dmesg` and its SMART data.
- *was asked to stop, but still runs*: Linux cannot end a process that waits for its disk. If this
  stays, check the disk.
- *No space left on device*: The disk is full, and the reserve file is used up. Free up space, and
  the storage node starts by itself.
- *Read-only file system*: Linux found an error on the disk. Read `dmesg`, run `zmqim down`, and
  repair or replace the disk.
- *storage-2 failed*: `zmqim up` has given up. Read `logs/NAME.log`, remove the cause, and run
  `zmqim restart NAME`.
- *storage-2 is paused*: SIGSTOP or a debugger holds the process. Run `kill -CONT` with the pid in
  the message.
- *storage-2 did not answer within 2 s*: The process is overloaded, or its disk hangs. Check the
  load and the disk.
"""
PROCESS_DYING: Final = Kind(
    "process_dying",
    "A process dies again and again.",
    "`zmqim status` says how it ended. After SIGKILL, check the memory.",
    is_common=True,
    causes=(DISK_FULL, PROCESS_DOWN),
    aftermath_minutes=11,  # The supervisor counts a death for 10 minutes.
    is_partial=True,
    fails_check=lambda behaviours: behaviours.deaths_are_problems,
)
"""A process that was ready has crashed or was killed 3 times within 10 minutes. It serves now, but
each crash interrupts its clients. After SIGKILL, look for *Out of memory* in `dmesg`, and raise the
memory limit of the service. Otherwise read the process's log. `zmqim restart NAME` resets the
count."""

# `zmqim status` cannot show the next two, because they concern a time in which no cluster runs.
START_FAILED: Final = Kind(
    "start_failed",
    "`zmqim up` has ended with an error, so the chat does not serve.",
    "Read the output of `zmqim up` in the log of its service or container.",
    minutes=0,
    causes=(DISK_FULL, DATA_LOST, PROCESS_DOWN),
    is_in_status=False,
    harm=Harm.OUTAGE,
)
"""The cause can be an invalid topology. You get one alert, however often the service retries the
start. The alert ends when the chat serves. A first start and a start in a terminal send no
alert."""
UNCLEAN_STOP: Final = Kind(
    "unclean_stop",
    "The server was down after a power cut, a crash or a kill, and is back.",
    "If you did not expect this, read the log of the machine.",
    causes=(DATA_LOST, START_FAILED),
    is_in_status=False,
)
"""You get a single message when the chat serves again. In the format `json`, its `state` is
`ended`."""

SUPERVISOR_PROBLEM: Final = Kind(
    "supervisor_problem",
    "`zmqim up` does not answer, or cannot read its files.",
    f"{_STATUS} If it finds no cluster, restart the service or container.",
    causes=(DISK_FULL,),
    fails_check=always,
)
"""`zmqim status` has one of these messages:

- *The supervisor (pid 4711) does not answer*: `zmqim up` is paused by Ctrl-Z or SIGSTOP, or the
  machine is overloaded. Run `kill -CONT 4711`. Until then, nobody restarts a process that ends.
- *Repair the file: a process that needs it cannot start again*: The file with the bus key or the
  API key is missing or invalid. Running processes keep their keys. Copy the file from another host.
  With one host, remove it and run `zmqim keys bus new` or `zmqim keys new`.
- *No cluster runs*: The folder `run/` of the data folder is gone. Restart the service or container,
  or stop `zmqim up` with Ctrl-C and start it again.
"""
OVERLOADED: Final = Kind(
    "overloaded",
    "A process is overloaded.",
    "Look at `zmqim top`, and at the other programs of this machine.",
    minutes=3,
    is_common=True,
    causes=(DISK_SLOW,),
    is_partial=True,
    fails_check=always,
    harm=Harm.RISK,
)
"""The process usually reacts 250 ms or more too late, because it gets too little CPU time. Stop
other programs on this machine, or add a process or a machine."""
MEMORY_HIGH: Final = Kind(
    "memory_high",
    "A process takes far more memory than it should.",
    "If `zmqim top` shows no backlog, run `zmqim restart NAME`.",
    minutes=3,
    is_common=True,
    fails_check=always,
    harm=Harm.RISK,
)
"""A gateway or a router takes more than 600 MiB, or a storage node more than 1,200 MiB. Each
session adds 64 KiB to the limit of a gateway, and 2 KiB to that of a router. The cause is a backlog
or a bug."""
_OUTAGES: Final = (DISK_FULL, DATA_LOST, CUT_OFF, HOST_DOWN, PROCESS_DOWN, PROCESS_DYING)
UNREACHABLE: Final = Kind(
    "unreachable",
    "Some processes do not reach each other.",
    "`zmqim status` on each host names them. Check the network and the firewalls.",
    minutes=2,
    is_of_cluster=True,
    causes=(*_OUTAGES, DISK_SLOW, OVERLOADED),
    is_partial=True,
    fails_check=always,
)
"""`zmqim status` has one of these messages:

- *storage-2 is seen differently: alive by …; down by …*: A part of the network is down. Check the
  network between storage-2 and the processes that see it down.
- *do not reach storage-2: no answer*, *no heartbeat has come yet*: Nothing listens there, or
  nothing gets through. Check the address in the topology, the network and the firewall.
- *do not reach storage-2: their topologies differ*: Copy one topology file to all hosts. Then run
  `zmqim down` and `zmqim up` on each.
"""

DATA_DAMAGED: Final = Kind(
    "data_damaged",
    "A storage node has corrupt data that it cannot repair.",
    "`zmqim status` names the file. Check the disk.",
    is_partial=True,
    tells_each=True,
    fails_check=always,
    begins=r"Partition \d+ refuses all requests|.* It holds ",
    harm=Harm.NO_GOOD_COPY,
)
"""Check the disk at once, with `dmesg` and `smartctl`, because more corruption may follow.

- *The storage replaces it when all other storages run*: Start all storage nodes, and wait.
- *No other storage can replace it*: The only copy is corrupt. For a segment, run `zmqim down`, and
  copy the file with the same name from a backup. For any other file, restore a backup or run `zmqim
  recover`.
- *No other storage has a good copy of this part*: All copies are corrupt in the same place. A
  backup may have the segment. `zmqim segment export` saves the other messages.
- *The running storage can still read its data, but it cannot start again*: Run `zmqim backup
  create` now.
- *Partition 7 refuses all requests, because its next log entry needs damaged data*: The only copy
  of a segment is corrupt. Put a good copy in its place.

A problem with a segment ends a minute after the file is intact again. Other problems about
corruption end when the weekly check (`audit_days`) has read everything again without finding it.
Delete `state.aside1/` and `quarantine/` once all partitions are fully replicated.

**A corrupt segment with one replica.** The storage node continues. Requests that read the corrupt
part get the error `unavailable`. A new message gets reason 15 if the node cannot see whether it is
a retry.

1. Run `zmqim down`, and copy the node's folder elsewhere.
2. Run `zmqim segment verify`, which lists the corrupt files. Copy each of them from `segments/` of
   the backup folder over the corrupt file. Segments with the same name have the same messages.
3. Verify again. If the output ends with *Everything is whole*, start the cluster.

If no backup has the file, run `zmqim recover topology.toml --force` in place of step 2. It drops
the corrupt messages, and lists them.

**Another corrupt file with one replica.** The storage node refuses to start, with exit code 6. If
it still runs, first make a backup.

1. Run `zmqim down`, and copy the data folder to another disk.
2. Compare `zmqim backup list DIR` with `zmqim recover topology.toml --dry-run`. A backup lacks the
   later messages. A recovery has them, but loses all channels and users of unreadable partitions.
3. If only tables in `raft/` are corrupt, `zmqim recover topology.toml --force` often loses nothing.
   Otherwise it is usually better to restore the backup.
4. To look up messages that are now missing, run `zmqim segment export --folder COPY/storage-1` on
   the copy from step 1.
"""
PARTITION_STOPPED: Final = Kind(
    "partition_stopped",
    "A partition cannot apply a log entry.",
    "`zmqim status` names the entry. Restart one of the storage nodes that it names.",
    is_of_cluster=True,
    is_partial=True,
    fails_check=always,
)
"""A bug of zmqim makes a log entry fail, and the replica stops before this entry. No acknowledged
message is lost, and the other partitions continue. If another replica can apply the entry, it
repairs the stopped one. Otherwise the partition rejects requests with HTTP 503 and messages with
reason 15, and its users cannot log in.

1. Run `zmqim restart NAME`, which retries the entry.
2. If the partition stops again, report the traceback in the storage node's log. Install a corrected
   version, and run `zmqim restart --all` on each host.
3. If you cannot wait, stop all hosts and copy the data folders. Then run `zmqim recover`, which
   leaves out the entries that fail.

A backup has the partition up to the failing entry, if all its storage nodes run.
"""
NO_LEADER: Final = Kind(
    "no_leader",
    "Partitions do not serve, so some chats can be neither read nor written.",
    "Start the storage nodes that are down, and check the network between the hosts.",
    minutes=2,
    is_of_cluster=True,
    causes=(*_OUTAGES, UNREACHABLE, PARTITION_STOPPED, DISK_SLOW),
    fails_check=always,
    begins=r"no router is linked|\d+ partitions have no leader|the system uids have not"
    r"|Partitions [-\d, ]+ refuse messages with reason 15",
    harm=Harm.OUTAGE,
)
"""A partition needs a majority of its replicas. Without a majority it acknowledges nothing and
loses nothing.

- *partition 12 has no leader*, *does not serve it yet*, *no leader that answered yet*: An election
  runs, or no majority of the replicas is connected. If this stays, start the storage nodes that are
  down, without emptying their folders.
- *storage-3 leads partition 12 but says nothing of it*: The storage node does not answer, or has
  just stepped down. Run `zmqim status` again. If this stays, check whether the process is paused.
- *nothing is known here of partition 12*: No storage node that answers has a replica. Start those
  that are down.
- *no router is linked*: The gateway reaches no router. Start the routers.
- *Partitions 0-31 refuse messages with reason 15*: Too many disks are full. See `disk_full`.
"""
_FAILURES: Final = (*NO_LEADER.causes, NO_LEADER)
REPLICA_MISSING: Final = Kind(
    "replica_missing",
    "Partitions lack a complete copy. No message is lost, but another failure may stop them.",
    "`zmqim status` names the storage node that is missing or behind.",
    minutes=3,
    is_of_cluster=True,
    causes=(*_FAILURES, DATA_DAMAGED),
    fails_check=always,
)
"""*partitions 3 and 9 have 2 of 3 voters* means that acknowledged messages are safe. But if one
more voter fails, these partitions acknowledge nothing until a voter is back. Stop no other storage
node until the problem has ended. The message has the reason:

- *storage-2 runs but its replica does not answer the leader*: The process is paused, overloaded or
  unreachable, or its new disk is still empty. Wait for a new disk. Otherwise check the network and
  the load.
- *there are only 2 storages*: Add a storage node, or lower `replicas`.
- *no storage has been given the missing replica yet*: Replicas are copied a few at a time. If no
  copy advances, start the storage nodes that are down, and check the network.
- *storage-2 is catching up*: The storage node was away, or it is too slow. Wait. If the backlog
  grows, check its disk, its load and the network.
- *storage-4 is being added*: A new or emptied storage node gets its copies. Wait.
- *storage-2 has not said yet what it holds*: The leader is new, or the connection was broken. If
  this stays, check the network between both.
- *storage-2 waits for good copies of damaged segments*: No other storage node could repair them
  yet. Start all storage nodes.
- *is damaged and being rebuilt*: Rows are lost or wrong, or a log is too short. Wait, and check the
  disk.
- *will be rebuilt once there is a leader*: Bring back the other replicas first.
"""

TOPOLOGY_DIFFERS: Final = Kind(
    "topology_differs",
    "A host has not applied the current topology.",
    _STATUS,
    minutes=2,
    is_of_cluster=True,
    causes=_OUTAGES,
    fails_check=always,
    harm=Harm.RISK,
)
"""`zmqim status` has one of these messages:

- *Host right has not taken the present topology*: Its `zmqim up` runs an earlier release, hangs, or
  has a full disk. So its processes keep their old settings. Read the output of that `zmqim up`.
  After an upgrade, run `zmqim restart --all` there.
- *Host right has started with other settings*, or it has other `defaults`: Give all hosts the same
  topology file. Run `zmqim down` and `zmqim up` on the hosts whose file has changed.
"""
SECRETS_DIFFER: Final = Kind(
    "secrets_differ",
    "The hosts do not agree on a secret.",
    "`zmqim status` names the secret. Copy it from the host with the right value.",
    minutes=2,
    is_of_cluster=True,
    fails_check=always,
)
"""The gateways of different hosts have different values for a secret that they must share. `zmqim
status` lists the hosts of each value, and says what fails on a host with the wrong one. It shows
neither values nor fingerprints. After you copy the API key, restart the gateways."""
CLOCK_WRONG: Final = Kind(
    "clock_wrong",
    "A clock is wrong.",
    "Correct the clock. If it is right, run `zmqim clock confirm` on that host.",
    minutes=2,
    is_of_cluster=True,
    fails_check=always,
    begins="The clock of |The time of partitions ",
)
"""`zmqim status` has one of these messages:

- *The clock of storage-3 is 120 minutes ahead of …*: The clocks differ by more than 5 s. Correct
  the clock, and run a time service such as chrony on each machine.
- *The clock of this host has jumped to …*: zmqim ignores the jump, and counts on from the time
  before it. The cluster keeps serving. Correct the clock, or confirm it.
- *The time of partitions 0-3 is up to 365 days ahead of the clock*: zmqim has followed a clock that
  was ahead. Correct the clock, run `zmqim clock confirm`, and make a new backup.

| the clock jumps | zmqim follows it |
|---|---|
| by up to a minute | at once |
| forward by up to 400 days | at once if the process is just starting, otherwise after 5 minutes |
| back by up to a day, or back to where it was before a jump forward | after 5 minutes |
| further forward or back | after `zmqim clock confirm`, or if another storage node has this time |
| before 2024 or from September 2093 on | never |

The time of a partition does not go back with the clock. So after you correct a clock that was
ahead, the partition's time stands still. New messages then get a time in the future, and deleted
content stays on the disk. `zmqim clock confirm` sets back each partition that is over 10 minutes
ahead, at most seven times per partition. Stored messages keep their times and ids.

A gateway that starts with a clock that is ahead rejects valid JWTs as expired, until it follows the
corrected clock.
"""

CERTIFICATE_EXPIRING: Final = Kind(
    "certificate_expiring",
    "The certificate of a listener expires soon, or clients reject it.",
    "`zmqim status` names it. Renew it.",
    is_common=True,
    fails_check=always,
    begins="the certificate of ",
)
"""The problem begins 14 days before the certificate expires. A renewal needs no restart: within
seconds, new connections get the new certificate."""
PUBLIC_ADDRESS_DOWN: Final = Kind(
    "public_address_down",
    "The chat does not work through its public address.",
    "`zmqim doctor --public URL` says which part fails: the name, the certificate or the proxy.",
    minutes=2,
    is_of_cluster=True,
    causes=_FAILURES,
    fails_check=never,  # A script that waits for `status --check` may start the proxy after it.
    harm=Harm.OUTAGE,
)
"""With `[alerts]`, and with `domain` or `public_url`, `zmqim up` checks the public address each
minute. It sends a request without a token, and opens the WebSocket. No user logs in, so nothing is
stored and no webhook fires.

The server must be able to reach its own public name. If your router does not allow that, give the
name a local address in `/etc/hosts`.
"""
PUBLIC_CERTIFICATE_EXPIRING: Final = Kind(
    "public_certificate_expiring",
    "The certificate at the public address expires soon, because nothing has renewed it.",
    "See why in the log of Caddy or certbot.",
    causes=(CERTIFICATE_EXPIRING, PUBLIC_ADDRESS_DOWN),
    is_of_cluster=True,
    harm=Harm.RISK,
)
"""Less than a tenth of the certificate's lifetime is left. zmqim checks this only together with the
public address, as for `public_address_down`."""
CLIENTS_TURNED_AWAY: Final = Kind(
    "clients_turned_away",
    "A gateway rejects clients because it is full.",
    "`zmqim status` names the limit. Raise it, or add a gateway.",
    minutes=2,
    is_common=True,
    causes=(*_FAILURES, OVERLOADED),
    fails_check=always,
    begins=r"all \S+ client connections|(new clients|HTTP callers) were turned|messages or calls",
)
"""`zmqim status` has one of these messages:

- *all 512 client connections are taken*, *new clients were turned away*: Add a gateway, or raise
  `ulimit -n`, `sessions_max` or `connects_pending_max`.
- *HTTP callers were turned away*: All HTTP connections were busy. Let the backend send fewer
  requests at once, add a gateway, or raise a low `ulimit -n`.
- *messages or calls were refused as busy*: A queue was full. Look for a slow process with `zmqim
  top`, or for a slow `[before_send]` hook.

`zmqim status` shows a rejection for 30 s.
"""
JWTS_REFUSED: Final = Kind(
    "jwts_refused",
    "A gateway rejects all JWTs of your backend, so users cannot log in.",
    "`zmqim status` says why. Give the backend and the gateways the same secret.",
    is_of_cluster=True,
    fails_check=always,
    begins="all JWTs are refused: ",
)
"""Your backend signs with a key that was removed, or with one line of a secret whose lines count
only together. The problem ends when a JWT logs in or the keys change, or 10 minutes after the last
such JWT."""
JWT_PROVIDER_DOWN: Final = Kind(
    "jwt_provider_down",
    "The JWT provider returns no keys.",
    "`zmqim status` has its response, and says whether users can log in. Check the provider.",
    minutes=2,
    is_of_cluster=True,
    fails_check=always,
    begins="the jwks_url at ",
)
"""The gateway cannot fetch the keys from `jwks_url`, and retries. Keys that it has fetched before
stay valid. After a restart, it uses its saved keys until they are 24 hours old."""
DEAD_LETTERS: Final = Kind(
    "dead_letters",
    "The application has permanently rejected events of a webhook.",
    "`zmqim webhooks list` shows why. Then replay or drop them.",
    is_common=True,
    fails_check=always,
    begins=r"webhook \S+: [\d,]+ events? (is a|are) dead letter",
)
"""A dead letter is an event that the application did not accept, and that the gateway has saved on
its disk. Correct the application, and run `zmqim webhooks replay --all`."""
WEBHOOK_FAILING: Final = Kind(
    "webhook_failing",
    "A webhook or [before_send] fails.",
    "`zmqim status` has the response of the application. Check the application.",
    minutes=2,
    is_of_cluster=True,
    causes=(DISK_FULL, CUT_OFF, NO_LEADER),
    fails_check=always,
    begins="webhook |before_send: ",
)
"""`zmqim status` has one of these messages:

- *the application at … does not accept msg.notify*: The reason follows. The gateway retries, and
  the channels with failed events wait.
- *too many events wait for a retry*: The application fails for very many channels, so all channels
  wait.
- *cannot store a dead letter*: The webhook waits until you replay or drop some dead letters, or
  free up disk space.
- *3 partitions are not followed yet*: The webhook is starting, or the leaders of these partitions
  do not respond.
- *8 followers are there already*: A partition serves at most 8 webhooks and other readers. Webhooks
  that you removed from the topology still count, so run `zmqim webhooks forget NAME` for each.
- *before_send: …; messages are refused*, or *let through unseen*: The hook gives no usable
  response. Its key `fail` decides what happens to the messages.
"""
BEFORE_SEND_UNKNOWN_ANSWER: Final = Kind(
    "before_send_unknown_answer",
    "The [before_send] hook responds with only unknown fields, so these messages pass.",
    "`zmqim status` names the fields. Use only the documented responses.",
    is_of_cluster=True,
    fails_check=never,
    begins=r"\[before_send\] got an answer",
)
"""The application may have meant to reject these messages."""
NOTIFICATIONS_FAILING: Final = Kind(
    "notifications_failing",
    "Push notifications fail.",
    "`zmqim status` has the response of the push service.",
    minutes=2,
    is_of_cluster=True,
    causes=(DISK_FULL, CUT_OFF, NO_LEADER),
    fails_check=always,
    begins="notifications over ",
)
"""Correct the cause. Then run `zmqim notifications test UID`. The gateway's log has each failure as
`a notification failed`.

| response | usual cause |
|---|---|
| APNs: `BadDeviceToken` | `sandbox` does not fit the build of the app |
| APNs: `InvalidProviderToken` | a wrong `team_id`, `key_id` or key |
| FCM: `SENDER_ID_MISMATCH` | the app belongs to another Firebase project |
| FCM: `invalid_grant` | a deleted key, or a wrong clock |
| Web Push: `BadJwtToken` | Apple rejects the `contact` |
| Web Push: another 401 or 403 | the browser subscribed with another key |

The problem begins at once if a service rejects zmqim's key. Other errors can come from one device's
token, so they count only after they have hit three users in a row. The problem ends with the next
success, or after ten minutes.

| zmqim | Web Push | APNs | FCM | webhook |
|---|---|---|---|---|
| removes the device | 404, 410 | 410 | `UNREGISTERED` | `rejected` |
| retries | 406, 429, 5xx | 429; 5xx after 15 min | 429 after 1 min; 5xx after 10 s | 429, 5xx |
| gives up, and keeps the device | other 4xx | other 4xx | other 4xx | other 4xx |

zmqim also retries after a timeout or a lost connection, and obeys `Retry-After` up to an hour.
Apple's `Shutdown` and `IdleTimeout` count as lost connections. After status 500 without
`Retry-After`, and after each 5xx of APNs, only the failed notification waits. The device still gets
its other notifications.
"""
UPLOADS_FAILING: Final = Kind(
    "uploads_failing",
    "The file store fails, so uploads are rejected.",
    "`zmqim status` on each host has the response of the store.",
    minutes=2,
    is_of_cluster=True,
    causes=(DISK_FULL, CUT_OFF),
    fails_check=always,
    begins="uploads are refused|the file store has failed",
)
"""Check the folder or the S3 bucket of `[files]`, and the bucket's credentials. The gateway probes
the store every 30 s, and accepts uploads again when it works.

- *The disk of … is full*: Free up space. Uploads stop below `disk_free_warn_bytes`, so that
  messages still fit.
- *No such file or directory*, *Permission denied*: Mount or create the folder, and give it to the
  cluster's user. That is user 10001 in a container.
- *Connection refused*, *does not answer in time*: Check `endpoint` and the S3 server.
- *InvalidAccessKeyId*, *SignatureDoesNotMatch*: Check the keys and `region`.
"""
SECRET_UNUSABLE: Final = Kind(
    "secret_unusable",
    "The file of a secret cannot be used. The gateway serves, but cannot restart.",
    "`zmqim status` names the file. Repair it.",
    is_common=True,
    fails_check=always,
    begins=".* The old secret stays in use",
)
"""The gateway keeps using the old secret."""
OTHER_PROBLEM: Final = Kind(
    "other_problem",
    "A process reports a problem.",
    _STATUS,
    minutes=3,
    is_common=True,
    causes=_FAILURES,
    fails_check=always,
)
"""This name stands for each problem of a process that has no name of its own, for example:

- *waits for the meta group to grant this start*: Most of the storage nodes that coordinate the
  cluster are down, or have lost their data. Start them. If their data is lost, run `zmqim recover`.
- *zmqim 0.9 cannot work beside the release of storage-2*: That process runs a release that is too
  old. Upgrade one release at a time, or stop the cluster for the upgrade.
- *runs a version of zmqim that lacks feature level 2*: An earlier version was installed again.
  Install the later one.
- *speaks version 1 of the bus protocol*: The hosts run incompatible versions of zmqim.
- *cannot get the newest topology*: This host was removed from the cluster while it was away. Run
  `zmqim down`.
- *has another bus key than this process*: One of the hosts was removed, the hosts have different
  bus keys, or their topologies give the processes different ports. Run `zmqim down` on a removed
  host. On the others, compare `zmqim keys bus show` and `zmqim check zmqim-data/run/topology.toml`.
- *belongs to another cluster*: `cluster`, `id` or `tenant_separator` differ, or two clusters
  share ports. Use one topology file on all hosts, and other ports for the other cluster.
- *found damaged rows and copies the others*: The storage node repairs itself. Wait, and check the
  disk.
- *its replicas have different rows and no majority agrees*: zmqim has a bug, or two disks are
  faulty. Clients get the leader's rows. Copy the folders of all storage nodes of this partition,
  and report it.
- *The old certificate stays in use*: The files of a renewed certificate are unusable, or clients
  would reject it. Repair the files.
- *no named API key is accepted*: The file with these keys is corrupt. Copy
  `secrets/named_keys.json` from another host, or remove it and create new keys.
"""


# A failed step of a backup outlasts its cause until its next try (`RETRY_SECONDS_MAX`).
BACKUP_FAILED: Final = Kind(
    "backup_failed",
    "The last backup has failed.",
    _BACKUP,
    is_common=True,
    causes=(*_FAILURES, BACKUP_DISK_FILLING),
    aftermath_minutes=35,
    harm=Harm.NO_NEW_BACKUP,
)
"""zmqim retries a failed step of a backup after a minute, and then less often. A backup also fails
if it makes no progress, for example on a dead mount. The last complete backup stays."""
BACKUP_NOT_SENT: Final = Kind(
    "backup_not_sent",
    "The last backup has not reached the restic repository.",
    _BACKUP,
    is_common=True,
    causes=(DISK_FULL, BACKUP_DISK_FILLING, BACKUP_FAILED),
    aftermath_minutes=20,
    harm=Harm.NO_NEW_BACKUP,
)
"""The backup is still in the local folder. Check the repository, and restic's variables in the
environment of `zmqim up`."""
BACKUP_BEHIND: Final = Kind(
    "backup_behind",
    "The off-site copy is behind, so the loss of the site would lose more than `send_minutes`.",
    _BACKUP,
    is_common=True,
    causes=(*_FAILURES, BACKUP_FAILED, BACKUP_NOT_SENT),
    aftermath_minutes=7,
    harm=Harm.NO_NEW_BACKUP,
)
"""The restic repository lacks changes that are older than three times `send_minutes`, plus a
minute. `zmqim status` says up to which moment the repository is complete. A new chat sends nothing
before its first backup, so the alert also begins if messages wait for that backup.

Check the repository, the network, the backup disk, and restic's variables in the environment of
`zmqim up`. A long prune or check locks the repository, and delays the sending too. zmqim retries
each minute. `zmqim backup run` sends everything now, and restarts a sender that hangs.

If another birth of the cluster sends to the repository, this host stops sending. That happens when
a lost server returns after a restore. Stop that old server. If it has the right data instead, stop
the other one, and run `zmqim backup run --force`.
"""
BACKUP_LACKS_SITE_FILES: Final = Kind(
    "backup_lacks_site_files",
    "The backups have the messages, but lack some of the site's own files.",
    "`zmqim status` names them. Let the service read them, or change `site_files` in [backup].",
    is_common=True,
)
"""A path in `site_files` is missing or unreadable, or the files are above the limits for their
size, number or depth."""
_NO_BACKUP: Final = (*BACKUP_NOT_SENT.causes, BACKUP_NOT_SENT)
BACKUP_NOT_REMOVED: Final = Kind(
    "backup_not_removed",
    "Old backups or snapshots cannot be removed, so they take more and more disk space.",
    _BACKUP,
    is_common=True,
    causes=_NO_BACKUP,
    aftermath_minutes=65,
    harm=Harm.RISK,
)
"""For an append-only restic repository, set `restic_days = 0`."""
_DRILL: Final = "`zmqim status` says why. Remove the cause, then run `zmqim backup run --drill`."
BACKUP_CHECK_FAILED: Final = Kind(
    "backup_check_failed",
    "The weekly check of the restic repository has failed.",
    _DRILL,
    is_common=True,
    causes=_NO_BACKUP,
    aftermath_minutes=370,
    harm=Harm.NO_GOOD_COPY,
)
"""zmqim checks a twelfth of the repository's data each week."""
BACKUP_DRILL_FAILED: Final = Kind(
    "backup_drill_failed",
    "The monthly trial restore has failed, so the backups may not bring the chat back.",
    _DRILL,
    is_common=True,
    causes=(*_NO_BACKUP, BACKUP_CHECK_FAILED),
    aftermath_minutes=370,
    harm=Harm.NO_GOOD_COPY,
)
"""In the first night and then monthly, zmqim restores the newest backup into a scratch folder, and
compares the data."""
BACKUP_DRILL_NO_SPACE: Final = Kind(
    "backup_drill_no_room",
    "The backup disk has no space for the monthly trial restore.",
    "Free up space there, or lower `keep` in [backup]. Then run `zmqim backup run --drill`.",
    is_common=True,
    causes=_NO_BACKUP,
    aftermath_minutes=370,
    harm=Harm.RISK,
)
"""A trial restore needs space for about two more copies of the data."""
BACKUP_OLD: Final = Kind(
    "backup_old",
    "This host has made or sent no complete backup for more than a night.",
    _BACKUP,
    is_common=True,
    causes=(*BACKUP_FAILED.causes, BACKUP_FAILED, BACKUP_NOT_SENT),
    aftermath_minutes=65,
    harm=Harm.NO_NEW_BACKUP,
)
"""The last complete backup is older than 30 hours. If a host needs no more backups, create the
empty file `<data>/run/backup.external`, and delete `backup.made` and `backup.sent` in that
folder."""
BACKUP_MISSING: Final = Kind(
    "backup_missing",
    "This host has never made a backup.",
    "Add [backup] to the topology.",
    is_common=True,
    causes=BACKUP_OLD.causes,
    aftermath_minutes=65,
    harm=Harm.NO_GOOD_COPY,
)
"""The host has had storage nodes for 30 hours, and has never tried a backup. If another tool saves
the data, create the empty file `<data>/run/backup.external`, which ends this problem."""
BACKUP_ON_DATA_DISK: Final = Kind(
    "backup_on_data_disk",
    "The backups are on the data disk, so one broken disk loses both.",
    "Use another disk, or a restic repository elsewhere.",
    minutes=3,
    is_common=True,
    causes=BACKUP_OLD.causes,
    fails_check=never,
    harm=Harm.RISK,
)
"""A restic repository on the data disk does not end this problem. If another tool copies the
backups off-site, create the empty file `<data>/run/backup.external`, which ends it."""

KINDS: Final = {one.name: one for one in list(globals().values()) if isinstance(one, Kind)}
"""All kinds by name."""


def kind_of_report(description: str) -> Kind:
    """Return the kind whose pattern `begins` matches a process's description of a problem, or
    OTHER_PROBLEM. Processes send only descriptions, and may run an earlier release."""
    # A pattern with ".*" could match a part that an application has written, so it comes last.
    kinds = sorted(KINDS.values(), key=lambda kind: ".*" in kind.begins)
    found = (kind for kind in kinds if kind.begins and re.match(kind.begins, description))
    return next(found, OTHER_PROBLEM)
