"""Writes the history in a backup as the JSON Lines that `zmqim import` reads.

For the manual:

`zmqim export` reads a backup. It needs free disk space for the export, and for the rows of one
partition.

- The export has users with a profile, groups, members, messages with their last text, reactions,
  files and read positions. A stream becomes the text of its main lane.
- Format 2 adds permissions, settings, each user's positions, uploaded avatars and disbanded groups.
- The export has no content that was deleted, recalled, expired or erased before the backup. A
  deleted root with replies gets a line without its sender, its id and its content. In format 2, a
  sender's last message gets such a line with its sender, because it has marked the channel as read.
  A channel's last message always gets a line.
- If two senders in a channel share a `client_msg_no`, the later `id` is `NUMBER~UID`.

Format 1 has no permissions: after an import, each member sees all messages, and nobody is banned or
blocked. A warning counts the permissions that the export drops.

No format holds these things. To move a cluster with them, restore a backup.

- Tokens and devices. Users log in again.
- Reports to moderators, and the audit log.
- The list of erased uids. Format 2 marks only the deleted accounts that have a direct chat.
- Commands, the messages of temporary channels, and notifications and reminders that are due.
- The ids and sequence numbers of messages. An import gives new ones, so a quote in a payload no
  longer finds its message.
"""
