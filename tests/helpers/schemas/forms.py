"""Turns a published schema into one that has all forms of each value."""

ALSO = "x-also"
WORDS = ("description", "examples")


def widened(part):
    """Return a copy of a document in which each `x-also` has become an `anyOf`."""
    if isinstance(part, list):
        return [widened(one) for one in part]
    if not isinstance(part, dict):
        return part
    copy = {key: widened(value) for key, value in part.items()}
    if ALSO not in copy:
        return copy
    others, words = copy.pop(ALSO), {key: copy.pop(key) for key in WORDS if key in copy}
    return {**words, "anyOf": [copy, *others]}
