"""Starts, kills and restarts clusters of real processes on free ports."""

import contextlib
import fcntl
import json
import os
import random
import re
import signal
import socket
import subprocess
import sys
import sysconfig
from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from itertools import islice
from pathlib import Path
from typing import Any, ClassVar, Final

from cartnet.base import versions
from tests.system import forks
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import PASSWORD, RetryingClient
from tests.system.line_clients import (
    AdminClient,
    ErrorResponse,
    LineClient,
    NoResponse,
    tokens_in,
)
from tests.system.shoppers import ShopperGroup

FOUR_GROUPS: Mapping[str, int] = {"lb": 3, "s1": 3, "s2": 3, "it": 3}
"""The default cluster's groups, with their replica counts."""

EXPECTED_OUTPUT = re.compile(
    r"cartnet \d\S*, cluster (test|demo):"
    r" (\d+ replicas?|its console, no replica) here\n"
    r"(shop     nc \S+ \d+(  \(.+\))?\n)?"
    r"(admin    .+\n)?"  # A process can be killed between any two lines.
    r"(console  https?://127\.0\.0\.1:\d+/(  \(.+\))?\n)?"
    r"(operator password in db/operator-password\n)?"
    r"(serving after \d+\.\d s: [a-z0-9 ]+ leads?\n)?"
    r"(stopped(; data is in db/)?\n)?"
)
"""Everything that a process may print to standard output, in order."""

OTHER_MEMBERS = r"warning  \S+ \[\S+\] replicas (has|lists|lacks) .+\n"
"""A warning that may appear anywhere, when a process first learns a group's members.

Earlier releases print "has" instead of "lists".
"""

WAITING = r"cartnet: (still |no longer )?waiting for (the|shard) \w+[:,] .+\n"
"""The lines on standard error that report a long wait for a group or the database."""

FAILING_LOGS = r"cartnet: The logs in \S+ can(not)? be written.+\n"

UPGRADE_COPY = r"upgrade  .+\n"
"""The lines that a process prints when it first starts on an older release's files."""

BOOKS_WARNINGS = (
    r"warning  the shop was restored or recovered, .+\n",
    r"warning  the ledger had lost .+\n",
    r"warning  shard s\d has lost .+\n",
)
"""The warnings about invoices that a process prints after data was lost."""

STALE_PIDFILE = r"Removing stale pidfile .*\n"
"""The message that twistd prints and logs when it starts after a crash."""

FORBIDDEN_LOG_LINE = re.compile(
    r"(?m)^(?:.*(?:Traceback|Unhandled).*|\S+ critical .*)$"
)
"""Matches lines that no log may contain, even after bad input or a crash."""


LAST_LINES = 5
"""The number of lines to show from each log when a process exits unexpectedly."""


PORTS: Final = (*range(11_000, 19_500), *range(19_600, 32_768))
"""The ports that all test processes share.

They lie below the kernel's ephemeral ports, and leave out the fixed ports that are
recorded in the data of ``tests/released``.
"""

PORT_LOCKS: Final = Path("/tmp/cartnet-test-ports.lock")
"""An empty file. A process owns port N while it holds the lock on byte N.

All checkouts and users must agree on the path, so it does not depend on ``TMPDIR``.
"""

_untried_ports: Final = iter(random.sample(PORTS, len(PORTS)))


@cache
def _open_port_locks() -> int:
    """Open :data:`PORT_LOCKS` for good, because closing it would release every lock."""
    with contextlib.suppress(FileExistsError):
        PORT_LOCKS.touch(exist_ok=False)
        PORT_LOCKS.chmod(0o666)
    return os.open(PORT_LOCKS, os.O_RDWR | os.O_NOFOLLOW)


def _reserve(port: int) -> bool:
    """Try to lock a port, and return whether it is now ours and unbound."""
    locks = _open_port_locks()
    with socket.socket() as probe:
        try:
            fcntl.lockf(locks, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def free_ports(count: int) -> list[int]:
    """Return unbound ports that have not been returned before, in ascending order.

    No other test process gets them until this one exits, even while they are unbound.
    """
    found = sorted(islice(filter(_reserve, _untried_ports), count))
    assert len(found) == count, "The tests have used up their ports. Run fewer at once."
    return found


class ProcessCluster:
    """A configuration in its own folder, and the processes that run it.

    :ivar addresses: each replica's address, by name, ascending within each group.
    :ivar processes: the processes that were started and not yet waited for, by name.
    :ivar tls: the TLS settings to write into ``[cluster]``.
    :ivar environment: extra environment variables for processes started from now on.
    :ivar warnings: patterns for additional lines that processes may print.
    :param hosts: one host per replica, in order, if they differ.
    :param ports: specific ports to use, in ascending order. The default is free ones.
    :ivar engine: the PostgreSQL URL, if the shop is stored there.
    :cvar request_timeout: the seconds that replace the product's default, if any. It is
        set by the fixtures in ``surroundings.py``.
    """

    request_timeout: ClassVar[int | None] = None

    def __init__(
        self,
        folder: Path,
        groups: Mapping[str, int] = FOUR_GROUPS,
        *,
        host: str = "127.0.0.1",
        hosts: Sequence[str] = (),
        ports: Sequence[int] = (),
        secret: str = "",
        console: bool = False,
        engine: str = "",
        extra: str = "",
    ) -> None:
        self.folder = folder
        self.groups = groups
        unused_ports = list(ports) or free_ports(sum(groups.values()) + 2)
        self.admin_port = unused_ports.pop()
        self.console_port = unused_ports.pop()
        self.addresses: dict[str, str] = {}
        self.tls = ""
        self._secret = secret
        self.engine = engine
        for group, count in groups.items():
            stem = group if group in ("lb", "it") else f"{group}r"
            for n in range(count):
                at = hosts[len(self.addresses)] if hosts else host
                self.addresses[f"{stem}{n}"] = f"{at}:{unused_ports.pop(0)}"
        if console:
            listen = f"tcp:{self.console_port}:interface=127.0.0.1"
            extra += f"[console]\nlisten = {listen}\n"
        self.configure(extra=extra)
        self.processes: dict[str, forks.Process] = {}
        self.environment: dict[str, str] = {}
        self.warnings = [OTHER_MEMBERS, UPGRADE_COPY]
        self._started: list[str] = []

    def configure(self, *, extra: str = "", places: int = 0) -> None:
        """Write ``cartnet.ini``, ending with the lines in ``extra``.

        :param places: the number of slots per group, including those of removed
            replicas.
        """
        sections = ["[cluster]\nname = test\n"]
        sections.append(self.tls)
        if self._secret:
            sections.append(f"secret = {self._secret}\n")
        if self.engine:
            sections.append(f"engine = {self.engine}\n")
        for group in self.groups:
            section = {"lb": "balancer", "it": "inventory"}.get(group, f"shard:{group}")
            taken = {int(one[-1]): self.addresses[one] for one in self.members(group)}
            replicas = " ".join(
                taken.get(at, "-") for at in range(places or len(taken))
            )
            sections.append(f"[{section}]\nreplicas = {replicas}\n")
        if self.request_timeout and "request_timeout" not in extra:
            timing = f"[timing]\nrequest_timeout = {self.request_timeout}\n"
            if "[timing]\n" in extra:
                extra = extra.replace("[timing]\n", timing)
            else:
                sections.append(timing)
        listen = f"tcp:{self.admin_port}:interface=127.0.0.1"
        sections.append(f"[admin]\nlisten = {listen}\n{extra}")
        (self.folder / "cartnet.ini").write_text("".join(sections))

    def expect_data(self) -> None:
        """Set ``[cluster] expect_data``, so that a group without data stays closed."""
        ini = self.folder / "cartnet.ini"
        text = ini.read_text().replace("[cluster]", "[cluster]\nexpect_data = yes")
        ini.write_text(text)

    def members(self, group: str) -> list[str]:
        """Return the names of a group's replicas."""
        stem = group if group in ("lb", "it") else f"{group}r"
        return [name for name in self.addresses if name[:-1] == stem]

    @property
    def balancers(self) -> list[str]:
        return [self.addresses[name] for name in self.members("lb")]

    @property
    def ports(self) -> list[int]:
        """The ports of all replicas, and the admin port."""
        addresses = self.addresses.values()
        return [int(a.rpartition(":")[2]) for a in addresses] + [self.admin_port]

    # --- Processes ---

    def start(
        self, name: str, *options: str, wrapper: Sequence[str] = ()
    ) -> forks.Process:
        """Run ``twistd -n cartnet`` with ``options`` in the cluster's folder.

        As the docs advise, ``--pidfile=`` is passed unless this is the only process.

        :param wrapper: a command prefix that execs the rest of the command line.
        """
        twistd = [str(Path(sysconfig.get_path("scripts")) / "twistd"), "-n"]
        if name != "all":
            twistd.append("--pidfile=")
        with (
            (self.folder / f"{name}.out").open("ab") as out,
            (self.folder / f"{name}.err").open("ab") as err,
        ):
            command = [*wrapper, sys.executable, *twistd, "cartnet", *options]
            environment = os.environ | self.environment
            process = forks.start(command, self.folder, environment, out, err)
        self.processes[name] = process
        self._started.append(name)
        return process

    def start_all(self, *options: str) -> None:
        """Start the whole cluster in one process and wait until it says it serves.

        By then the operator exists, which is a moment after the elections.
        """
        output = self.folder / "all.out"
        earlier = len(self.out("all")) if output.exists() else 0
        self.start("all", "--role", "all", *options)
        self.wait_until_serving()
        eventually(lambda: "serving after" in self.out("all")[earlier:], "all serves")

    def start_replica(self, name: str, wrapper: Sequence[str] = ()) -> None:
        self.start(name, "--replica", name, "--admin", "none", wrapper=wrapper)

    def start_each(self, wrapper: Sequence[str] = ()) -> None:
        """Start one process per replica and wait until the cluster serves."""
        for name in self.addresses:
            self.start_replica(name, wrapper)
        self.wait_until_serving()

    def kill(self, *names: str) -> None:
        """Send SIGKILL to all named processes, then wait for them."""
        for name in names:
            self.processes[name].kill()
        for name in names:
            self.processes.pop(name).wait()

    def restart_leaders(self, groups: Sequence[str]) -> None:
        """Kill the leaders of some groups together, and start them again."""
        leaders = [self.wait_for_leader(group) for group in groups]
        self.kill(*leaders)
        for name in leaders:
            self.start_replica(name)

    def wait_until_killed(self, name: str) -> None:
        """Wait until a process has killed itself at a failpoint."""
        assert self.processes[name].wait(CONDITION_SECONDS_MAX) == -signal.SIGKILL
        del self.processes[name]

    def stop(self, *names: str) -> None:
        """Stop the named processes, or all, and check for a clean exit."""
        self.terminate(*names)
        self.wait_for_exit(*names)

    def terminate(self, *names: str) -> None:
        for name in names or self.processes:
            self.processes[name].send_signal(signal.SIGTERM)

    def wait_for_exit(self, *names: str) -> None:
        for name in names or list(self.processes):
            # After shutting down, twistd re-raises the signal that it received.
            status = self.processes[name].wait(CONDITION_SECONDS_MAX)
            assert status == -signal.SIGTERM, name
            alone = ", no replica here\n" in self.out(name)
            last = "stopped\n" if alone else "stopped; data is in db/\n"
            assert self.out(name).endswith(f"\n{last}"), self.out(name)
            del self.processes[name]

    def kill_all(self) -> None:
        """Kill every remaining process, including a supervisor's children."""
        self.kill(*self.processes)
        for name in self.addresses:
            pid = self.pid(name)
            if pid is not None:
                os.kill(pid, signal.SIGKILL)

    def pid(self, replica: str) -> int | None:
        """Return the pid that holds a replica's lock file, if any.

        Do not call this while the replica is starting, because it briefly takes the
        lock.
        """
        path = self.folder / "db" / f"{replica}.db.lock"
        if not path.exists():
            return None
        with path.open() as file:
            try:
                fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                held = re.match(r"pid (\d+) ", file.read())
                return int(held[1]) if held else None
        return None

    def failed_start(self, *options: str) -> str:
        """Start a process that must fail, and return its one-line error message."""
        process = self.start("refused", *options)
        status = process.wait(CONDITION_SECONDS_MAX)
        del self.processes["refused"]
        self._started.remove("refused")
        out = (self.folder / "refused.out").read_text()
        err = (self.folder / "refused.err").read_text()
        (self.folder / "refused.out").unlink()
        (self.folder / "refused.err").unlink()
        assert status == 1, (status, out, err)
        assert out == "", out
        line = re.fullmatch(r"cartnet: (.+)\n", err)
        assert line is not None, err
        return line[1]

    def tool(
        self, *arguments: str, wrapper: Sequence[str] = ()
    ) -> subprocess.CompletedProcess[str]:
        """Run the ``cartnet`` command and wait for it to exit.

        :param wrapper: a command prefix that execs the rest of the command line.
        """
        if {"restore", "recover"} & set(arguments):
            self.warnings += BOOKS_WARNINGS
        script = str(Path(sysconfig.get_path("scripts")) / "cartnet")
        command = [*wrapper, sys.executable, script, *arguments]
        return forks.run(command, self.folder, os.environ | self.environment)

    # --- Output and status ---

    def out(self, name: str) -> str:
        """Return a process's standard output, from all its starts."""
        return (self.folder / f"{name}.out").read_text()

    def logs(self) -> str:
        """Return the contents of all log files and all processes' output."""
        return "\n".join(path.read_text(errors="replace") for path in self._logs())

    def _logs(self) -> list[Path]:
        files = sorted((self.folder / "logs").glob("*"))
        files += sorted(self.folder.glob("*.out"))
        files += sorted(self.folder.glob("*.err"))
        return files

    def check_running(self) -> None:
        """Fail with the last lines of all logs if a process has exited unexpectedly."""
        for name, process in self.processes.items():
            if process.poll() is not None:
                output = [f"{name} has ended with {process.returncode}"]
                for path in self._logs():
                    lines = path.read_text(errors="replace").splitlines()
                    output += [f"{path.name}: {line}" for line in lines[-LAST_LINES:]]
                raise AssertionError("\n".join(output))

    def heartbeat(self, replica: str) -> dict[str, Any] | None:
        """Return a replica's heartbeat response, or None if it does not respond."""
        with (
            contextlib.suppress(NoResponse, ErrorResponse),
            LineClient(self.addresses[replica]) as line,
        ):
            return line.call("heartbeat")
        return None

    def leader(self, group: str) -> str | None:
        """Return the replica that claims leadership in the highest term, if any."""
        beats = [(name, self.heartbeat(name)) for name in self.members(group)]
        leading = [
            (beat["term"], name)
            for name, beat in beats
            if beat is not None and beat["role"] == "leader"
        ]
        return max(leading)[1] if leading else None

    def wait_until_serving(self) -> None:
        """Wait until every group has a leader."""
        for group in self.groups:
            self.wait_for_leader(group)

    def wait_for_leader(self, group: str, *, other_than: str = "") -> str:
        def found() -> str | None:
            self.check_running()
            leader = self.leader(group)
            return None if leader == other_than else leader

        return eventually(found, f"{group} has a leader other than {other_than!r}")

    def wait_until_leads(self, name: str) -> None:
        """Wait until a replica leads its group."""
        group = next(each for each in self.groups if name in self.members(each))
        eventually(lambda: self.leader(group) == name, f"{name} leads")

    def wait_until_caught_up(self, group: str) -> None:
        """Wait until all of a group's replicas have applied the same complete log."""
        eventually(lambda: self._is_caught_up(group), f"{group} is caught up")

    def wait_until_upgraded(self, *names: str) -> None:
        """Wait until the named replicas, or all, have the newest format version."""

        def is_upgraded(name: str) -> bool:
            with (
                contextlib.suppress(NoResponse),
                LineClient(self.addresses[name]) as line,
            ):
                return bool(line.call("status").get("version") == versions.NEWEST)
            return False

        wanted = names or tuple(self.addresses)
        eventually(lambda: all(map(is_upgraded, wanted)), "the newest version")

    def wait_for_output(self, name: str, text: str) -> None:
        """Wait until a process has printed ``text``."""
        eventually(lambda: text in self.out(name), f"{name} prints {text!r}")

    def wait_for_error(self, name: str, text: str) -> None:
        """Wait until a process has printed ``text`` to standard error."""
        file = self.folder / f"{name}.err"
        eventually(lambda: text in file.read_text(), f"{name} prints {text!r}")

    def wait_until_listed(self, name: str, state: str) -> None:
        """Wait until the admin line lists a replica in a state."""
        line = re.compile(rf"(?m)^{name} +\S+ +{state} ")
        eventually(
            lambda: line.search(self.admin_command("list")), f"{name} is {state}"
        )

    def _is_caught_up(self, group: str) -> bool:
        indexes = []
        for name in self.members(group):
            with (
                contextlib.suppress(NoResponse, ErrorResponse),
                LineClient(self.addresses[name]) as line,
            ):
                status = line.call("status")
                indexes += [status["last"], status["applied"]]
        return len(indexes) == 2 * self.groups[group] and len(set(indexes)) == 1

    def admin(self) -> AdminClient:
        return AdminClient(self.admin_port)

    def admin_command(self, command: str) -> str:
        """Run one admin command and return its reply."""
        with self.admin() as admin:
            return admin.run(command)

    def shards(self) -> dict[str, tuple[str, int | None]]:
        """Return each shard's state and number of users, from the admin line."""
        reply = json.loads(self.admin_command("json shards"))
        return {each["name"]: (each["state"], each["users"]) for each in reply["ok"]}

    def operator_password(self) -> str:
        path = self.folder / "db" / "operator-password"

        def found() -> str | None:
            return path.read_text().strip() if path.exists() else None

        return eventually(found, "a password")

    def operator(self) -> RetryingClient:
        """Return a client that is logged in as the operator."""
        operator = RetryingClient("operator", self.balancers, self.operator_password())
        operator.log_in()
        return operator

    @contextlib.contextmanager
    def crowd(self, count: int) -> Iterator[ShopperGroup]:
        """Run ``count`` shoppers in the background until the block ends."""
        crowd = ShopperGroup(self.balancers, self.operator_password())
        crowd.open(count)
        try:
            yield crowd
        finally:
            crowd.close()

    # --- Final checks ---

    def check(self) -> None:
        """Check the output, logs and files for errors and leaked secrets."""
        for name in dict.fromkeys(self._started):
            starts = self._started.count(name)
            output = re.sub("|".join(self.warnings), "", self.out(name))
            assert re.fullmatch(
                f"(?:{EXPECTED_OUTPUT.pattern}){{0,{starts}}}", output
            ), output
            err = (self.folder / f"{name}.err").read_text()
            assert re.fullmatch(
                f"(?:{STALE_PIDFILE}|{WAITING}|{FAILING_LOGS})*", err
            ), err
        logs = self.logs()
        forbidden_lines = FORBIDDEN_LOG_LINE.findall(logs)
        if forbidden_lines:
            first = logs.index(forbidden_lines[0])
            raise AssertionError(logs[first : first + 4000])
        passwords = {PASSWORD, self._first_password()}
        for path in self.folder.glob("db/*.db*"):
            content = path.read_bytes()
            assert not tokens_in(content), path
            assert not any(each.encode() in content for each in passwords), path
        assert not tokens_in(logs.encode())
        assert not any(each in logs for each in passwords)

    def _first_password(self) -> str:
        path = self.folder / "db" / "operator-password"
        return path.read_text().strip() if path.exists() else PASSWORD


@contextlib.contextmanager
def temporary_cluster(
    folder: Path, groups: Mapping[str, int] = FOUR_GROUPS, **options: Any
) -> Iterator[ProcessCluster]:
    """Provide a cluster whose processes are always killed at the end.

    If the test passed, also run :meth:`Cluster.check`.
    """
    folder = folder.absolute()
    folder.mkdir(parents=True)
    cluster = ProcessCluster(folder, groups, **options)
    try:
        yield cluster
    finally:
        cluster.kill_all()
    cluster.check()
