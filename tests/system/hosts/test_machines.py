"""Simulated machines do not disturb tests that run in other processes."""

import subprocess
import sys
from pathlib import Path

from tests.system.clusters import reserve_ports

FIRST_PORT_ON_A_MACHINE = """
import socket
from tests.system.clusters import free_ports, reserve_ports
from tests.system.machines import connected

with connected(1) as network:
    network.machines[0].call(free_ports, 1)
guard, ports = reserve_ports()
guard.listen()
socket.create_connection(guard.getsockname()).close()
print(ports.start)
"""


def test_ports_are_reserved_outside_the_machines():
    _, ours = reserve_ports()

    theirs = subprocess.check_output(
        [sys.executable, "-c", FIRST_PORT_ON_A_MACHINE], cwd=Path(__file__).parents[3]
    )

    assert int(theirs) != ours.start
