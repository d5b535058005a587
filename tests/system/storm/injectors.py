"""Injects and heals faults by signal, admin command, network and disk."""

import abc
import json
import signal
from collections.abc import Callable, Mapping, Set
from contextlib import AbstractContextManager
from random import Random
from typing import Any, Final, override

from cartnet.base.limits import SLOW_HOST_SECONDS_MAX
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually
from tests.system.line_clients import AdminClient
from tests.system.storm.disks import DiskFaults
from tests.system.storm.links import LinkFaults
from tests.system.storm.network import JUDGE, FaultyNetwork
from tests.system.storm.outages import OutageLog

ADMIN_SECONDS_MAX: Final = SLOW_HOST_SECONDS_MAX + 5
"""A process that takes longer to reply to an admin command is treated as hung.

A healthy process first waits for a slow peer, if the command concerns that peer. Behind
the proxy, which still accepts its connections, a dead peer looks slow too.
"""

DAMAGED_CONNECTION_SECONDS_MAX: Final = 10.0
"""A connection must close within this time after a damaged message."""

type ReplicaAction = Callable[[str], None]
"""An action on the replica with the given name."""


class FaultInjector(abc.ABC):
    """The faults that can be injected into a cluster.

    :ivar faults: the actions that start and end each fault, by fault name.
    :ivar losing: the faults after which a replica may have lost its data.
    :ivar latent: the faults whose damage a replica may discover at any later time.
    :ivar partition_from_group: a context manager that partitions a replica from another
        group, or None if that is not supported.
    :ivar entrances: the balancers' names, by the address that clients connect to.
    """

    faults: Mapping[str, tuple[ReplicaAction, ReplicaAction]]
    losing: Set[str] = frozenset({"wipe"})
    latent: Set[str] = frozenset()
    partition_from_group: Callable[[str, str], AbstractContextManager[None]] | None = (
        None
    )

    def __init__(
        self, cluster: ProcessCluster, disks: DiskFaults, random: Random
    ) -> None:
        self._cluster = cluster
        self._random = random
        self._disks = disks
        balancers = cluster.members("lb")
        self.entrances = {cluster.addresses[name]: name for name in balancers}

    @abc.abstractmethod
    def start(self) -> None:
        """Start the cluster."""

    def stop(self) -> None:
        """Stop the cluster cleanly."""
        self._cluster.stop()

    def live_check_wrapper(self) -> list[str]:
        """Return the prefix that attaches the live check to the faulty network."""
        return []

    def clear(self) -> None:  # noqa: B027 # optional hook
        """Remove any faults that remain after the individual ones were healed."""

    def report(self) -> dict[str, int]:
        """Return counts of side effects, such as damaged messages."""
        return {}

    def undetected_damage(self, cpu_clock: Callable[[float], float]) -> list[str]:
        """List the connections that stayed open after a damaged message."""
        return []

    @abc.abstractmethod
    def admin_command(self, command: str) -> dict[str, Any]:
        """Run an admin command and return its JSON reply, with ``ok`` or ``error``."""


class SingleProcessInjector(FaultInjector):
    """Injects faults by admin command into a cluster that runs in one process."""

    def __init__(self, cluster: ProcessCluster, random: Random) -> None:
        db = cluster.folder / "db"
        super().__init__(cluster, DiskFaults(cluster, lambda name: db, random), random)
        self.faults = {
            "kill": (self._do("kill"), self._do("start")),
            "wipe": (self._wipe, self._do("start")),
            "pause": (self._do("pause"), self._do("resume")),
            "isolate": (self._do("isolate"), self._do("heal")),
        }

    @override
    def start(self) -> None:
        self._cluster.start_all()

    @override
    def admin_command(self, command: str) -> dict[str, Any]:
        reply: dict[str, Any] = json.loads(
            self._cluster.admin_command(f"json {command}")
        )
        return reply

    def _do(self, verb: str) -> ReplicaAction:
        return lambda name: run_with_retry(self, f"{verb} {name}")

    def _wipe(self, name: str) -> None:
        run_with_retry(self, f"kill {name}")
        self._disks.wipe(name)


class MultiProcessInjector(FaultInjector):
    """Injects faults into a cluster with one process and admin port per replica.

    Admin commands go to a process that has no fault, if there is one.

    :param network: carries all traffic between the processes.
    """

    losing = frozenset({"wipe", "damage", "old copy"})
    latent = frozenset({"damage"})

    def __init__(
        self,
        cluster: ProcessCluster,
        outages: OutageLog,
        network: FaultyNetwork,
        random: Random,
    ) -> None:
        super().__init__(cluster, DiskFaults(cluster, network.files, random), random)
        self._outages = outages
        self._network = network
        self.entrances = network.entrances(cluster.members("lb"))
        groups = {group: cluster.members(group) for group in cluster.groups}
        links = LinkFaults(network, groups, random)
        self.partition_from_group = links.partition_from_group
        self.faults = {
            "kill": (self._kill, self._start),
            "wipe": (self._kill_and_corrupt(self._disks.wipe), self._start),
            "damage": (self._kill_and_corrupt(self._disks.damage), self._start),
            "old copy": (self._kill_and_corrupt(self._disks.swap), self._start),
            "full": (self._fill, self._start_with_room),
            **links.faults,
            "stop": (self._signal(signal.SIGSTOP), self._signal(signal.SIGCONT)),
            "pause": (self._do("pause"), self._do("resume")),
            "isolate": (self._do("isolate"), self._do("heal")),
        }

    @override
    def start(self) -> None:
        self._network.start()
        try:
            for name in self._cluster.addresses:
                self._start(name)
            self._cluster.wait_until_serving()
        except BaseException:
            self._network.stop()
            raise

    @override
    def stop(self) -> None:
        try:
            self._cluster.stop()
        finally:
            self._network.stop()

    @override
    def clear(self) -> None:
        self._network.clear()

    @override
    def report(self) -> dict[str, int]:
        return {**self._network.counts, **self._disks.counts}

    @override
    def undetected_damage(self, cpu_clock: Callable[[float], float]) -> list[str]:
        return [
            each.what
            for each in self._network.undetected_damage()
            if cpu_clock(each.until) - cpu_clock(each.since)
            > DAMAGED_CONNECTION_SECONDS_MAX
            # A hung receiver cannot close the connection.
            and not self._outages.was_faulty(each.receiver, each.since, each.until)
        ]

    @override
    def admin_command(self, command: str) -> dict[str, Any]:
        names = list(self._cluster.addresses)
        self._random.shuffle(names)
        # Try processes with faults last, since they may still reply.
        for name in sorted(names, key=self._outages.is_faulty):
            try:
                _, place = self._network.admin(name)
                with AdminClient(place, ADMIN_SECONDS_MAX) as admin:
                    text = admin.run(f"json {command}")
            except OSError:
                continue
            if text:
                reply: dict[str, Any] = json.loads(text)
                return reply
        return {"error": {"code": "unavailable", "message": "no process answers"}}

    def _start(self, name: str) -> None:
        admin, _ = self._network.admin(name)
        wrapper = self._network.wrapper(name)
        self._cluster.start(name, "--replica", name, "--admin", admin, wrapper=wrapper)

    @override
    def live_check_wrapper(self) -> list[str]:
        return self._network.wrapper(JUDGE)

    def _kill(self, name: str) -> None:
        self._cluster.kill(name)

    def _kill_and_corrupt(self, corrupt: ReplicaAction) -> ReplicaAction:
        def act(name: str) -> None:
            self._cluster.kill(name)
            corrupt(name)

        return act

    def _fill(self, name: str) -> None:
        if self._disks.has_own_disk(name):
            self._cluster.kill(name)
            self._disks.fill(name)
            self._start(name)
        else:
            self._disks.limit(name)

    def _start_with_room(self, name: str) -> None:
        """Free a replica's disk and restart its process.

        The replica has usually stopped by now, but its process keeps running to serve
        the admin port.
        """
        self._disks.wait_for_stop(name)
        self._cluster.kill(name)
        self._disks.make_room(name)
        self._start(name)

    def _signal(self, number: signal.Signals) -> ReplicaAction:
        return lambda name: self._cluster.processes[name].send_signal(number)

    def _do(self, verb: str) -> ReplicaAction:
        return lambda name: run_with_retry(self, f"{verb} {name}")


def run_with_retry(injector: FaultInjector, command: str) -> None:
    """Retry an admin command until it succeeds."""
    replies: list[dict[str, Any]] = []

    def done() -> bool:
        reply = injector.admin_command(command)
        replies.append(reply)
        # On a retry, a conflict means that an earlier attempt succeeded.
        return "ok" in reply or (
            len(replies) > 1 and reply["error"]["code"] == "conflict"
        )

    try:
        eventually(done, command)
    except AssertionError as error:
        raise AssertionError(f"{error}: {replies[-1]}") from None
