"""Manages hosts. Host n is one process that runs replica n of every group."""

import json
from functools import partial
from itertools import cycle
from typing import Any, Final

from tests.system.clusters import ProcessCluster, free_ports
from tests.system.conditions import eventually

GROUPS: Final = {"lb": 3, "s1": 3, "it": 3}
STEMS: Final = {"lb": "lb", "s1": "s1r", "it": "it"}

EXTRA: Final = "[timing]\nlog_kept = 100\n"
"""A short log, so that new members need a snapshot."""

STATUS_PAUSE_SECONDS: Final = 0.1


class Hosts:
    """Performs the documented operator procedures through a console's admin port.

    :ivar numbers: the numbers of the hosts whose replicas are members.
    :ivar balancers: the shoppers' addresses. The list is updated in place, like a DNS
        record.
    :ivar kills: the number of leaders killed.
    """

    def __init__(self, cluster: ProcessCluster) -> None:
        self.cluster = cluster
        self.numbers = [0, 1, 2]
        self.balancers = cluster.balancers
        self.kills = 0
        self._places = len(self.numbers)
        self._victims = cycle(GROUPS)

    def configure(self, lines: str | None = None) -> None:
        """Write the configuration, with other ``lines`` in ``[cluster]`` if given."""
        if lines is not None:
            self.cluster.tls = lines
        self.cluster.configure(extra=EXTRA, places=self._places)

    def tool(self, *arguments: str) -> str:
        """Run a command that must succeed, and return its output."""
        done = self.cluster.tool(*arguments)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    # --- Processes ---

    def open(self) -> None:
        """Start all hosts and the console."""
        for number in self.numbers:
            self.start(number)
        self._start_console()
        self.wait_until_healthy()

    def start(self, number: int) -> None:
        replicas = [f"--replica={stem}{number}" for stem in STEMS.values()]
        self.cluster.start(f"host{number}", *replicas, "--admin", "none")

    def _start_console(self) -> None:
        self.cluster.start(
            "console",
            "--role=console",
            f"--console=tcp:{self.cluster.console_port}:interface=127.0.0.1",
            f"--admin=tcp:{self.cluster.admin_port}:interface=127.0.0.1",
        )

    def restart_each(self) -> None:
        """Restart each process in turn with the current settings and release."""
        for number in self.numbers:
            self.cluster.stop(f"host{number}")
            self.start(number)
            self.wait_until_healthy()
        self.cluster.stop("console")
        self._start_console()
        self.wait_until_healthy()

    def kill_leader(self) -> None:
        """Kill and restart a leader's host, choosing the groups in turn."""
        number = int(self.cluster.wait_for_leader(next(self._victims))[-1])
        self.cluster.kill(f"host{number}")
        self.kills += 1
        self.start(number)

    def wait_until_healthy(self) -> None:
        """Wait until each running replica is a voter and knows its leader."""
        running = [n for n in self.numbers if f"host{n}" in self.cluster.processes]

        def votes(name: str) -> bool:
            self.cluster.check_running()
            beat = self.cluster.heartbeat(name)
            return bool(beat and beat["leader"] and beat["role"] != "learner")

        for name in (f"{stem}{n}" for stem in STEMS.values() for n in running):
            eventually(partial(votes, name), f"{name} votes", STATUS_PAUSE_SECONDS)

    # --- Members ---

    def admin_command(self, command: str) -> Any:
        """Run an admin command, retrying transient errors, and return its result."""

        def attempt() -> Any:
            try:
                reply = json.loads(self.cluster.admin_command(f"json {command}"))
            except ConnectionRefusedError:
                return None  # The console is starting.
            if error := reply.get("error"):
                # A new leader may not have heard from all members yet.
                early = "majority" in error["message"]
                assert early or error["code"] in ("unavailable", "timeout"), error
            return reply.get("ok")

        return eventually(attempt, command, STATUS_PAUSE_SECONDS)

    def add(self) -> None:
        """Add and start a host, without waiting for it to catch up."""
        number = self._places
        self._places += 1
        for group, port in zip(STEMS, free_ports(len(STEMS)), strict=True):
            name, address = f"{STEMS[group]}{number}", f"127.0.0.1:{port}"
            self.cluster.addresses[name] = address
            self._change(f"add-replica {group} {address}", name)
        if "tls" in self.cluster.tls:
            self.tool("certs", "certs")
        self.numbers.append(number)
        self.start(number)

    def remove(self, number: int) -> None:
        """Remove a live or dead host from all groups, and delete its databases."""
        self.numbers.remove(number)
        names = [f"{stem}{number}" for stem in STEMS.values()]
        for name in names:
            del self.cluster.addresses[name]
            self._change(f"remove-replica {name}", name)
        self.balancers[:] = self.cluster.balancers
        if f"host{number}" in self.cluster.processes:
            self.cluster.stop(f"host{number}")
        for name in names:
            (self.cluster.folder / "db" / f"{name}.db").unlink()

    def _change(self, command: str, name: str) -> None:
        changed = self.admin_command(command)
        self.configure()
        expected_section = f"[{changed['section']}]\nreplicas = {changed['replicas']}\n"
        assert changed["name"] == name, changed
        assert expected_section in (self.cluster.folder / "cartnet.ini").read_text(), (
            changed
        )
