"""Finds out which ports of a server another machine reaches."""

import re
import socket


def reached_ports(server, address, visitor):
    """Try each port on which the server listens, and the usual ports of zmqim, from the visitor's
    network. The usual ones count because an engine can forward a port without a listener."""
    listening = re.findall(r"(?m)^LISTEN +\S+ +\S+ +\S+:(\d+) ", server.run("ss -Hltn"))
    reached = set()
    with visitor.network():
        for port in {5001, 5002, 5100, 5200, *map(int, listening)}:
            with socket.socket() as probe:
                probe.settimeout(5)
                if probe.connect_ex((address, port)) == 0:
                    reached.add(port)
    return reached
