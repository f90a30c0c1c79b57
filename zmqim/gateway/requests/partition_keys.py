"""Keys for requests to a partition that concern no certain channel or user."""

from __future__ import annotations

from zmqim.chat.schema.routing import keys_of_partitions as keys_of_partitions
