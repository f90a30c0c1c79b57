"""`last_msg_seqs` of /conversation/sync. A broken part does not affect the others."""

from __future__ import annotations

import pytest

from zmqim.http_api.conversations.known_sequences import known_sequences

MINE = {(1, "ada"), (2, "g"), (2, "a:b"), (3, "visitor|shop"), (3, "shop"), (2, "2:2")}


@pytest.mark.parametrize(
    ("text", "known"),
    [
        ("", {}),
        ("ada:1:3", {(1, "ada"): 3}),
        ("ada:1:3|g:2:7|", {(1, "ada"): 3, (2, "g"): 7}),
        ("a:b:2:7", {(2, "a:b"): 7}),
        ("2:2:2:7", {(2, "2:2"): 7}),
        ("visitor|shop:3:5|g:2:7", {(3, "visitor|shop"): 5, (2, "g"): 7}),
        ("shop:3:4|visitor|shop:3:5", {(3, "shop"): 4, (3, "visitor|shop"): 5}),
        ("nonsense|g:2:7", {(2, "g"): 7}),
        ("ada:1:|g:2:7|x:y|ada:1:3", {(2, "g"): 7, (1, "ada"): 3}),
        ("ada:1:-3|g:two:7|not-mine:2:7", {}),
        ("ada:1:" + "9" * 5_000 + "|g:2:7|ada:" + "1" * 5_000 + ":3", {(2, "g"): 7}),
        ("x|" * 100_000 + "g:2:7", {(2, "g"): 7}),
    ],
)
def test_each_entry_finds_its_conversation(text: str, known: dict[tuple[int, str], int]) -> None:
    assert known_sequences(text, MINE) == known
