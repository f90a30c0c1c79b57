"""Planted mistakes against the promise of tenants (P38)."""

from typing import NamedTuple

from zmqim.chat.channels import named_in
from zmqim.chat.tenants import Tenants
from zmqim.gateway.rooms.rooms import Rooms
from zmqim.http_api.groups import links
from zmqim.http_api.groups.codes import read_code
from zmqim.http_api.partitions import tenants
from zmqim.http_api.partitions.files import FileRows


class Mistake(NamedTuple):
    owner: object
    name: str
    wrong: object
    caught_at: str
    """The start of the first fault that a walk finds."""

    def plant(self, monkeypatch):
        monkeypatch.setattr(self.owner, self.name, self.wrong)


def _always(*arguments):
    return True


def _of_first_name(self, channel, right=Tenants.of_channel):
    first = named_in(*channel)[:1]
    return self.of_users(first) if first and channel[0] != 1 else right(self, channel)


MISTAKES = {
    "a code opens any group": Mistake(
        links, "_code_in", lambda data, caller: read_code(data.code), "POST /me/group/preview"
    ),
    "the files of open rooms are for all": Mistake(
        FileRows, "_may_reach", _always, "POST /me/file/copy"
    ),
    "the check misses a list of channels": Mistake(
        tenants, "_parts_of", lambda fields: [fields], "POST /me/online"
    ),
    "a room admits any viewer": Mistake(Rooms, "_may_reach", _always, "Sub"),
    "only the first name in an id counts": Mistake(Tenants, "of_channel", _of_first_name, "Send"),
}
MISSES_SUBSCRIBERS = Mistake(tenants, "_OTHER_UID_FIELDS", (), "")
