"""A faulty network built from network namespaces and a router that drops packets.

Each replica's process has its own namespace and address, so TCP reacts to packet loss
as it really does, with exponential backoff. Each also has its own file system, which
can be filled. The test process must be allowed to create namespaces and must run in
isolated ones (:func:`isolated_command`).
"""

import contextlib
import os
import shutil
import subprocess
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Final

from tests.system.storm.network import Direction, LinkFault, UndetectedDamage

ALONE: Final = "STORM_ALONE"
"""The environment variable that marks a process running in isolated namespaces."""

UNSHARES: Final = (["unshare", "-nm"], ["unshare", "-Urnm"])
SECRET: Final = "of a storm off loopback"
PASSWORD: Final = "of the operator in a storm"
DISK_MIB: Final = 256
HOSTS: Final = [f"10.77.{100 + n}.2" for n in range(100)]
"""The replicas' addresses. Their numeric and textual orders are the same."""


def isolated_command(command: Sequence[str]) -> list[str] | None:
    """Wrap a command to run in new namespaces; return None if not allowed."""
    for unshare in UNSHARES:
        trial = [*unshare, "sh", "-c", f"{PREPARE} && ip netns add trial"]
        with contextlib.suppress(FileNotFoundError):
            if subprocess.run(trial, capture_output=True, check=False).returncode == 0:
                return [
                    *(*unshare, "sh", "-c", f'{PREPARE} && exec env {ALONE}=1 "$@"'),
                    *("sh", *command),
                ]
    return None


PREPARE: Final = (
    # A private /run hides the namespace names that `ip` stores there.
    "mount -t tmpfs none /run && ip link set lo up"
    " && echo 1 > /proc/sys/net/ipv4/ip_forward"
)


def is_isolated() -> bool:
    return ALONE in os.environ


class NamespaceNetwork:
    """A router and one network namespace per replica.

    :param addresses: the replicas' addresses by name, each on a different host from
        :data:`HOSTS`.
    :param folder: the folder for the admin sockets.
    """

    kinds: Sequence[str] = ("cut off", "deaf", "mute", "parted", "one way")
    outside: Sequence[str] = ()

    def __init__(self, addresses: Mapping[str, str], folder: Path) -> None:
        self.counts: Counter[str] = Counter()
        self._hosts = {n: a.rpartition(":")[0] for n, a in addresses.items()}
        self._addresses = addresses
        self._folder = folder
        self._disks = folder / "disks"
        self._db = folder / "db"
        self._cut: Counter[Direction] = Counter()

    def start(self) -> None:
        for name, address in self._hosts.items():
            router = address.removesuffix("2") + "1"
            _ip(f"netns add {name}")
            _ip(f"link add {name} type veth peer name eth0 netns {name}")
            _ip(f"addr add {router}/30 dev {name}")
            _ip(f"link set {name} up")
            _ip(f"-n {name} addr add {address}/30 dev eth0")
            _ip(f"-n {name} link set eth0 up")
            _ip(f"-n {name} link set lo up")
            _ip(f"-n {name} route add default via {router}")
            disk = self.files(name)
            disk.mkdir(parents=True)
            size = f"size={DISK_MIB}m,mode=700"
            _run("mount", "-t", "tmpfs", "-o", size, "none", str(disk))
        self._db.mkdir(mode=0o700)
        (self._db / "operator-password").write_text(PASSWORD)

    def stop(self) -> None:
        """Copy the replicas' files to the data folder and unmount their disks.

        The namespaces disappear when their last process exits.
        """
        for name in self._hosts:
            disk = self.files(name)
            for path in disk.iterdir():
                if path.is_file():
                    shutil.copy(path, self._db)
            _run("umount", str(disk))

    def wrapper(self, dialer: str) -> list[str]:
        """Return the command prefix that runs a process in ``dialer``'s namespace."""
        if dialer not in self._hosts:
            return []
        # `ip netns exec` also creates a mount namespace. Mount the replica's disk over
        # the data folder there.
        mount = f'mount --bind {self.files(dialer)} {self._db} && exec "$@"'
        return ["ip", "netns", "exec", dialer, "sh", "-c", mount, "sh"]

    def files(self, name: str) -> Path:
        """Return the mount point of a replica's disk, as seen by the test."""
        return self._disks / name

    def entrances(self, names: Iterable[str]) -> dict[str, str]:
        """Return the replicas' names, by the address that clients connect to."""
        return {self._addresses[name]: name for name in names}

    def admin(self, name: str) -> tuple[str, str]:
        """Return the endpoint and the socket path of a replica's admin port."""
        path = str(self._folder / f"{name}.admin")
        return f"unix:{path}", path

    def begin(self, directions: Iterable[Direction], fault: LinkFault) -> None:
        assert fault.held, fault
        for direction in directions:
            self._cut[direction] += 1
            if self._cut[direction] == 1:
                self._rule("add", direction)

    def end(
        self, directions: Iterable[Direction], fault: LinkFault, *, resets: bool
    ) -> None:
        """Let packets pass again. This network ignores ``resets``."""
        for direction in directions:
            self._cut[direction] -= 1
            if not self._cut[direction]:
                self._rule("del", direction)

    def clear(self) -> None:
        for direction in +self._cut:
            self._rule("del", direction)
        self._cut.clear()

    def undetected_damage(self) -> list[UndetectedDamage]:
        return []

    def _rule(self, verb: str, direction: Direction) -> None:
        sender, receiver = map(self._hosts.__getitem__, direction)
        _ip(f"rule {verb} blackhole from {sender} to {receiver} priority 10")
        self.counts[f"router rules: {verb}"] += 1


def _ip(arguments: str) -> None:
    _run("ip", *arguments.split())


def _run(*command: str) -> None:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, (command, done.stderr)
