"""An export reads the same on each version of Python."""

import pytest

from zmqim.ops.exporting.payloads import content_of


@pytest.mark.parametrize(("depth", "field"), [(100, "payload"), (900, "payload_base64")])
def test_json_that_an_older_python_could_not_import_becomes_base64(depth, field):
    payload = b'{"a":' + b"[" * depth + b"]" * depth + b"}"
    assert list(content_of(payload, False, None)) == [field]
