"""Each test of a task runs with Docker Compose and with systemd."""

import pytest
from helpers.machine.pretend_server import PretendServer


@pytest.fixture(params=["compose", "systemd"])
def server(request, tmp_path, monkeypatch):
    return PretendServer(tmp_path, request.param, monkeypatch)
