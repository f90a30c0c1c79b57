"""Tests what the year lacks: a new server with this version, and a restore over present data."""

import re
from contextlib import closing

from helpers.deployments.backend import history, request, send
from helpers.deployments.servers import ComposeServer
from helpers.deployments.year import API, Year


def test_a_new_server_restores_its_first_messages_and_keeps_a_later_revocation(tmp_path):
    with closing(Year(ComposeServer, tmp_path)) as year:
        server = year.server
        secret = re.search(r"CHAT_JWT_SECRET=(\w+)", server.run(year.prepare("today")))[1]
        year.check_the_public_address()
        kept, leaked = (server.zmqim(f"keys add {name} --scope read,send") for name in ("a", "b"))
        assert send(server, leaked) == 1
        server.zmqim("backup run")
        assert send(server, kept) == 2
        server.zmqim("keys revoke b")  # Only the data that the restore moves aside knows this.

        assert "The data from before the restore is in" in server.run(
            "zmqim/deploy/one-server restore"
        )
        assert history(server, kept) == [1]
        assert "401" in server.attempt(request(leaked, f"{API}/route"))[1]
        assert server.zmqim("keys jwt") == secret
