"""Puts queries to the partitions of one storage into one request, a *bundle*.

A storage answers only the parts for partitions that it leads, and names itself. So the answers
show which partitions belong together.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import cast

from zmqim.chat.features.partition.model import Answers, Bundled, PartQuery, Together, items_in
from zmqim.chat.schema.routing import Routed
from zmqim.limits import HEADS_PER_QUERY_MAX


def size_in_bundle(asked: Routed) -> int:
    """Return the number of channels or users in a query, or 0 if no bundle takes the query."""
    return items_in(asked.request) if isinstance(asked.request, Bundled) else 0


class Bundler:
    """Makes bundles, and learns from their answers."""

    def __init__(self) -> None:
        self.homes: dict[int, str] = {}
        """The storage that answered each partition last time. A wrong name costs another trip."""

    def group(self, queries: Mapping[int, Routed]) -> list[list[int]]:
        """Return the numbers of the queries in each bundle."""
        bundles: list[list[int]] = []
        open_bundles: dict[str, tuple[list[int], int]] = {}
        for number, one in queries.items():
            home, size = self.homes.get(one.partition, ""), size_in_bundle(one)
            bundle, count = open_bundles.get(home, ([], 0))
            if not bundle or count + size > HEADS_PER_QUERY_MAX:
                bundle, count = [], 0
                bundles.append(bundle)
            bundle.append(number)
            open_bundles[home] = bundle, count + size
        return bundles

    def pack(self, parts: Sequence[Routed]) -> Routed:
        """Return the request for a bundle. It goes to the leader of the first part."""
        # Only a query with a `size_in_bundle` gets here.
        query = Together([PartQuery(one.partition, cast(Bundled, one.request)) for one in parts])
        return parts[0]._replace(request=query, result=Answers)

    def unpack(self, parts: Sequence[Routed], answers: Answers) -> list[bytes]:
        """Return the encoded result of each part, or b"" for a part that needs a retry. The later
        parts of its partition then need one too, so that no answer is older than the one before."""
        missing: set[int] = set()
        bodies = []
        for part, body in zip(parts, answers.results, strict=True):
            if body and part.partition not in missing:
                self.homes[part.partition] = answers.storage
                bodies.append(body)
            else:
                self.homes.pop(part.partition, None)
                missing.add(part.partition)
                bodies.append(b"")
        return bodies
