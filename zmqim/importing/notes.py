"""The headings under which the writer reports the records that it changes or leaves out."""

from __future__ import annotations

from typing import Final

REPEAT: Final = "Left out: repeats of a record"
OTHER_VERSION: Final = "Left out: records that differ from an earlier record with the same id"
NO_MESSAGE: Final = "Left out: reactions and read marks for messages that are missing or deleted"
NO_MEMBER: Final = "Left out: read marks of users who are no members"
TOO_MANY_REACTIONS: Final = "Left out: reactions above the limits of a message"
NO_ROOT: Final = "Changed: replies that became plain messages"
NO_ROLE: Final = "Changed: owners and admins who became plain members"
NO_MEMBERS: Final = "Note: groups without members, which only your backend can read"
RETENTION: Final = "Note: messages that the topology's retention will remove"
UNKNOWN_FILES: Final = "Note: an interrupted import has left files in the store"

# Only an import onto a backup has these notes.
ERASED: Final = "Left out: records of users whom the cluster has erased"
DISBANDED: Final = "Left out: records of groups that the cluster has disbanded"
REMOVED: Final = "Left out: members whom the cluster has removed"
TOO_EARLY: Final = "Left out: messages that are older than the last message of their channel"
EXPIRED: Final = "Left out: messages of a time that the cluster's retention has removed"
MAYBE_REMOVED: Final = "Left out: reactions that a user may have removed in the cluster"
NEW_READERS: Final = "Check: new members of groups that already have messages in the cluster"
CHANGED_SINCE: Final = "Left out: changes of messages, profiles and roles that the cluster has"
