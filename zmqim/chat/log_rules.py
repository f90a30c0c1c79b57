"""The rules that depend on the log version of a partition, each with a name (ADR 0040).

Old logs are replayed, so a rule that a release changes keeps its old branch permanently. Only this
table knows which release introduced a rule. Other code reads a flag, such as
``state.version.rules.operator_reviews_reports``.

To add a rule, add a field with the last release. Never change the release of a released field.
"""

from __future__ import annotations

from dataclasses import dataclass, field, fields
from typing import Final

from zmqim.releases import RELEASES, V0_3, V0_4, V0_5, V0_6, V0_7, V0_8, V0_9, Release


def _since(release: Release) -> bool:
    """Declare a rule that applies from the log version of `release` on."""
    return field(default=False, metadata={"since": release.log_version})


@dataclass(frozen=True, slots=True)
class LogRules:
    """The rules of one log version. A flag is True if its rule applies."""

    log_version: int

    partitions_store_log_version: bool = _since(V0_3)
    """An operation of this log version raises the partition to it. Older logs stored no version."""
    markers_omit_hashes: bool = _since(V0_3)
    """The marker of a deleted message keeps no hash of its payload."""
    channels_have_change_feeds: bool = _since(V0_3)
    """Each channel has a feed of changes, which also counts deletions and erasures."""
    unnamed_channel_types_exist: bool = _since(V0_3)
    """A channel can have a type up to CHANNEL_TYPE_MAX. Older logs end at NAMED_TYPE_MAX."""
    friends_only_is_enforced: bool = _since(V0_3)
    """A direct message with the mark `FRIENDS_ONLY` is rejected unless its sender is a friend."""
    conversations_can_park: bool = _since(V0_3)
    """A user can park the conversation of a temporary channel, so that a sync skips it."""
    joins_keep_bound_commands: bool = _since(V0_3)
    """A join does not move the first command of a user who is already bound to the channel."""
    visitors_get_earlier_commands: bool = _since(V0_3)
    """A user whom the channel's id names also gets the commands from before a join."""
    session_endings_are_counted: bool = _since(V0_3)
    """A row counts the changes that have ended a user's sessions."""
    lifted_send_bans_are_counted: bool = _since(V0_3)
    """A row counts the send bans that have ended, so that the version of a ban never repeats."""

    mentions_are_stored: bool = _since(V0_4)
    """A row notes each member whom a message mentions."""
    change_under_way_has_code: bool = _since(V0_4)
    """The error for an operation that must wait for a long change has a code."""
    hidden_history_rejects_changes: bool = _since(V0_4)
    """A user cannot change a message of the history that is hidden from this user."""
    emoji_spellings_are_one_reaction: bool = _since(V0_4)
    """All spellings of an emoji are the same reaction. Older logs compare the exact text."""

    leaders_rewind_clocks: bool = _since(V0_5)
    """A leader logs `Rewind` when the partition's HLC timestamps are far ahead of the true time."""
    logouts_use_leader_time: bool = _since(V0_5)
    """A logout stores the time that the leader gives. Older logs use the entry's HLC timestamp."""
    file_sweeps_use_leader_time: bool = _since(V0_5)
    """A sweep keeps the files that end after the time that the leader gives."""
    thumbnails_count_as_usage: bool = _since(V0_5)
    """The size of a thumbnail counts towards the bytes that its uploader stores."""
    addressees_can_reject_senders: bool = _since(V0_5)
    """The user whom a channel's id names can reject blocked users and strangers there."""
    events_carry_change_details: bool = _since(V0_5)
    """The event of a changed message contains the change, so devices need not read the feed."""
    group_creators_are_stored: bool = _since(V0_5)
    """A row names the user who created a group, so that a purge of this user finds the group."""
    successions_are_stored: bool = _since(V0_5)
    """A row says whether a group's owner has inherited the group."""
    empty_groups_end: bool = _since(V0_5)
    """A group without members can end: it is disbanded, and loses its profile and its links."""
    erased_messages_are_located: bool = _since(V0_5)
    """An unread count finds the erased messages of a channel, and leaves them out."""
    dead_channels_are_found: bool = _since(V0_5)
    """The clean-up after an erasure finds the direct chats that have only erased messages."""
    erasures_send_event: bool = _since(V0_5)
    """The last step of an erasure announces the event of the erased user."""

    messages_can_be_replies: bool = _since(V0_6)
    """A message can be a reply in a thread."""
    devices_can_show_threads: bool = _since(V0_6)
    """A device keeps its flag `shows_threads`. Older logs store False."""
    entries_send_sync_hints: bool = _since(V0_6)
    """An entry without a notice sends hints, which gateways need for incremental sync."""
    groups_store_read_receipts: bool = _since(V0_6)
    """A row stores how far the two furthest readers of a group have read."""
    first_contacts_are_counted: bool = _since(V0_6)
    """A stranger's message to an agent or a visitor gets `Strangers`, so the gateway counts it."""
    audit_log_is_indexed: bool = _since(V0_6)
    """The audit log counts its entries, and indexes them by channel and by acting user."""
    newcomers_are_indexed: bool = _since(V0_6)
    """An index lists the members with a hidden history by their last hidden sequence number."""
    links_remember_users: bool = _since(V0_6)
    """An invite link counts each user once. Older logs count each join."""
    muted_heirs_come_last: bool = _since(V0_6)
    """A member who is muted in a group inherits the group after the other members."""
    banned_heirs_come_last: bool = _since(V0_6)
    """A user whom the operation lists as banned inherits a group after the other members."""
    redundant_sanctions_say_unchanged: bool = _since(V0_6)
    """A sanction without an effect returns `UNCHANGED`. Older logs return `ACCEPTED`."""
    expulsions_recall_reactions: bool = _since(V0_6)
    """A removal with `recall` also removes the user's reactions, and the user's thread replies."""
    expulsions_reset_one_feed: bool = _since(V0_6)
    """A removal with `recall` resets only its channel's feed. Older logs count it as an erasure."""
    own_erasure_keeps_sanctions: bool = _since(V0_6)
    """Bans and mutes outlast an erasure that the user has asked for."""
    erasures_remove_reactions_in_steps: bool = _since(V0_6)
    """An erasure removes the user's reactions over several entries, before it erases messages."""
    erasures_delete_profile_first: bool = _since(V0_6)
    """The first step of an erasure deletes the profile. Older logs delete it in the last step."""
    erasures_find_allow_lists: bool = _since(V0_6)
    """The clean-up after an erasure finds the allow lists that name the user."""
    erasures_delete_abusers_reports: bool = _since(V0_6)
    """The erasure of an abuser deletes the reports that the abuser filed, unless confirmed."""
    reports_keep_files_as_evidence: bool = _since(V0_6)
    """A report keeps its files or its avatar for `evidence_days`, even after an erasure."""
    reporters_have_reserved_capacity: bool = _since(V0_6)
    """A reporter can have a few open reports even in a full list."""
    word_reports_count_separately: bool = _since(V0_6)
    """Reports of the word filter do not count towards the backend's reports about a user."""
    reused_uids_get_new_reports: bool = _since(V0_6)
    """An open report about an erased user does not make a new report about that uid a repeat."""
    operator_reviews_reports: bool = _since(V0_6)
    """A report that a group's admin has resolved stays open for the operator, who can overrule."""

    links_need_moderating_creator: bool = _since(V0_7)
    """An invite link works only while its creator may moderate. Older logs check only the role."""
    gone_messages_are_noted: bool = _since(V0_7)
    """Rows note where a channel has deleted or expiring messages, so that an unread count reads
    less."""
    edits_free_unused_files: bool = _since(V0_7)
    """An edit with `frees_files` deletes the files that only earlier payloads name."""
    threads_outlive_roots: bool = _since(V0_7)
    """A thread takes replies even if its root is hidden, cleared or removed by retention."""
    direct_chats_follow_all_threads: bool = _since(V0_7)
    """All people of a direct chat or of a visitor's channel follow each of its threads."""

    edits_move_mentions: bool = _since(V0_8)
    """An edit with `moves_mentions` adds and removes mentions."""
    edits_delete_listed_files: bool = _since(V0_8)
    """An edit deletes the files in its `removed_files`."""
    replies_can_mention_all: bool = _since(V0_8)
    """A row notes a reply that mentions all members."""
    leader_hides_change_details: bool = _since(V0_8)
    """Only the leader removes a change that is not for all. In older logs the rule omits it."""
    leader_hides_thread_summaries: bool = _since(V0_8)
    """Only the leader checks a thread's summary for hidden replies. In older logs the rule does."""
    leader_hides_stream_events: bool = _since(V0_8)
    """Only the leader hides stream events from newcomers. In older logs the rule lists them."""
    routers_can_query_recipients: bool = _since(V0_8)
    """A router can ask each leader which members may get the events of a stream."""
    streams_end_with_expired_message: bool = _since(V0_8)
    """A stream ends, and rejects further events, once its message has expired."""
    read_marks_name_stream_ends: bool = _since(V0_8)
    """A read mark names the last stream end that it covers. In older logs the clocks decide."""
    gone_notes_are_swept: bool = _since(V0_8)
    """A sweep deletes the notes about deleted or expiring messages that retention has removed."""
    dropped_conversations_are_noted: bool = _since(V0_8)
    """A row stores the time of the user's last removed conversation whose row is deleted."""
    memberships_store_join_time: bool = _since(V0_8)
    """A member of a community, or of a channel without conversations, has the HLC timestamp of the
    join."""
    invited_members_are_noted: bool = _since(V0_8)
    """A row notes each member whom another user has added to a group without a request."""
    group_profiles_store_authors: bool = _since(V0_8)
    """Rows name the user who wrote each field of a group's profile, so an erasure can clear it."""
    roles_list_banned_heirs: bool = _since(V0_8)
    """The answer to a `RolesQuery` with `with_line` has the heirs that are noted as banned."""
    ended_groups_announce_clear: bool = _since(V0_8)
    """A group that ends announces the deletion of its messages, so that webhooks learn of it."""
    ended_groups_reset_conversations: bool = _since(V0_8)
    """The end of a group removes the marks, the mute and the pin of its former members."""
    join_bans_store_log_index: bool = _since(V0_8)
    """The row that bars a user from invite links has its log index. Older logs leave it empty."""
    erasures_find_deny_lists: bool = _since(V0_8)
    """The clean-up after an erasure can find the channels that deny or bar the user."""
    allow_lists_forget_erased_users: bool = _since(V0_8)
    """`LeaveAllowList` with `forgets` leaves no row that names the user."""

    late_logouts_keep_their_time: bool = _since(V0_9)
    """A leader keeps the time of a `LogOut` that has one, so later logins keep their JWTs."""
    plans_can_be_large: bool = _since(V0_9)
    """A gateway may fill a plan of reminders up to WAITING_CONVERSATIONS_MAX. Only leaders check
    the size, so all replicas apply a plan alike."""


def rules_of(log_version: int) -> LogRules:
    """Return the rules of a log version."""
    if 0 <= log_version < len(_BY_LOG_VERSION):
        return _BY_LOG_VERSION[log_version]
    return _computed(log_version)  # A process of a later release may name a later version.


def _computed(log_version: int) -> LogRules:
    """Return the rules with each flag set that this log version or an earlier one has
    introduced."""
    flags = [one for one in fields(LogRules) if one.metadata]
    holds = {one.name: log_version >= one.metadata["since"] for one in flags}
    return LogRules(log_version, **holds)


_BY_LOG_VERSION: Final = tuple([_computed(one) for one in range(RELEASES[-1].log_version + 1)])
