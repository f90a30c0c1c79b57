"""A program that reads the `--json` of a release finds all its fields."""

from helpers.printed_fields import printed_fields
from helpers.real.running_cluster import wait_for
from helpers.repository import TESTS

from zmqim.releases import RELEASES


def test_no_printed_field_is_lost_or_has_another_type(full_cluster):
    files = [TESTS / "data" / "surface" / f"{one.name}.fields" for one in RELEASES[1:-1]]
    lost = {line for file in files for line in file.read_text().splitlines()}

    def has_all():
        # Some figures appear only with the first heartbeats.
        lost.difference_update(printed_fields(full_cluster.data))
        return not lost

    wait_for(has_all, 15, lambda: "\n".join(sorted(lost)))
