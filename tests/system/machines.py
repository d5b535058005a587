"""Simulated machines on one network whose traffic can be captured.

They are network namespaces if this process may create them, and otherwise loopback
addresses. On Linux the namespace belongs to a thread, so each machine has a thread
whose sockets and child processes are in its network.
"""

import contextlib
import os
import socket
import subprocess
import threading
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

EVERY_PACKET = 0x0003
PACKET_BYTES_MAX = 1 << 17
ADDRESSES = slice(26, 34)
"""The position of the source and destination addresses in an IPv4 Ethernet frame."""


class Machine:
    """One simulated machine, with its IP address on the shared network."""

    def __init__(self, address: str = "") -> None:
        self.address = address
        self._thread = ThreadPoolExecutor(1)

    def call(self, function: Callable[..., Any], *args: Any, **kwargs: Any) -> Any:
        """Call a function on this machine's thread."""
        return self._thread.submit(function, *args, **kwargs).result()

    def ip(self, command: str) -> None:
        words = ["ip", *command.split()]
        self.call(subprocess.run, words, check=True, capture_output=True)

    def shut_down(self) -> None:
        self._thread.shutdown()


class SharedNetwork:
    """The network between the machines, with a packet capture.

    :ivar real: whether each machine has its own network namespace.
    """

    def __init__(self, machines: Sequence[Machine], *, real: bool) -> None:
        self.real = real
        self.machines = machines
        self._own = Machine()
        self._ends = {socket.inet_aton(each.address) for each in machines}
        self._packets: list[bytes] = []
        self._over = threading.Event()
        self._reading: threading.Thread | None = None

    def connect(self) -> None:
        """Set up the network and start capturing.

        :raises OSError: this process lacks the permission, or ``ip`` is not installed.
        :raises subprocess.CalledProcessError: the kernel lacks bridge or veth support.
        """
        if self.real:
            self._own.call(_leave_network)
            self._own.ip("link add cable type bridge")
            self._own.ip("link set cable up")
            for number, machine in enumerate(self.machines):
                machine.call(_leave_network)
                thread = machine.call(threading.get_native_id)
                other = f"type veth peer name eth0 netns {thread}"
                self._own.ip(f"link add end{number} {other}")
                self._own.ip(f"link set end{number} master cable up")
                machine.ip(f"addr add {machine.address}/24 dev eth0")
                machine.ip("link set eth0 up")
                machine.ip("link set lo up")
        with contextlib.suppress(PermissionError):
            reader = self._own.call(
                *(socket.socket, socket.AF_PACKET, socket.SOCK_RAW),
                socket.htons(EVERY_PACKET),
            )
            self._reading = threading.Thread(target=self._read, args=[reader])
            self._reading.start()

    def _read(self, reader: socket.socket) -> None:
        reader.settimeout(0.1)
        with reader:
            while not self._over.is_set():
                with contextlib.suppress(TimeoutError):
                    packet = reader.recv(PACKET_BYTES_MAX)
                    ends = packet[ADDRESSES]
                    if {ends[:4], ends[4:]} & self._ends:
                        self._packets.append(packet)

    def captured(self) -> bytes | None:
        """Return the captured packets, or None if this process may not capture."""
        return None if self._reading is None else b"\n".join(self._packets)

    def end(self) -> None:
        self._over.set()
        if self._reading is not None:
            self._reading.join()
        for each in (self._own, *self.machines):
            each.shut_down()


@contextlib.contextmanager
def connected(count: int) -> Iterator[SharedNetwork]:
    """Provide machines at 10.0.0.N, or at 127.10.0.N if namespaces are unavailable."""
    for network, real in (("10.0.0", True), ("127.10.0", False)):
        machines = [Machine(f"{network}.{n + 1}") for n in range(count)]
        cable = SharedNetwork(machines, real=real)
        try:
            try:
                cable.connect()
            except OSError, subprocess.CalledProcessError:
                if real:
                    continue
                raise
            yield cable
            return
        finally:
            cable.end()


@contextlib.contextmanager
def isolated() -> Iterator[Machine]:
    """Provide a machine whose network namespace has only loopback."""
    machine = Machine("127.0.0.1")
    try:
        machine.call(_leave_network)
        machine.ip("link set lo up")
        yield machine
    finally:
        machine.shut_down()


def _leave_network() -> None:
    """Move the calling thread into a new, empty network namespace."""
    os.unshare(os.CLONE_NEWNET)
