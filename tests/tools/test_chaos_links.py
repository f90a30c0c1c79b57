"""The narrow and the long link of `tools.chaos` slow down a connection that is already open."""

import socket
import time
from contextlib import ExitStack

import pytest

from tools.chaos.long_link import delayed
from tools.chaos.network import Net
from tools.chaos.network_namespace import namespace


@pytest.mark.needs_root
@pytest.mark.needs_iptables
def test_a_connection_gets_the_rate_and_the_round_trip_and_survives_both():
    with Net(("near", "far")) as net, ExitStack() as stack:
        with namespace(net.inside("far")):
            server = stack.enter_context(socket.create_server((net.address("far"), 0)))
        with namespace(net.inside("near")):
            near = stack.enter_context(socket.create_connection(server.getsockname(), 30))
        far = stack.enter_context(server.accept()[0])
        far.settimeout(30)

        def seconds_for(echoes):
            began = time.monotonic()
            for source, target in [(near, far), (far, near)] * echoes:
                source.sendall(bytes(1_000))
                with target.makefile("rb") as stream:  # TCP may deliver the bytes in pieces.
                    assert len(stream.read(1_000)) == 1_000
            return time.monotonic() - began

        with delayed(net, "far", 200):
            assert seconds_for(1) >= 0.2
        net.narrow("far", 2)
        assert seconds_for(100) >= 0.25  # The first 32 KB pass at once.
        net.widen("far")
        assert min(net.carried("far")) > 100_000
