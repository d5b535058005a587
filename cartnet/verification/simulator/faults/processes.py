"""Process faults: crashes at random or chosen points, and pauses."""

from collections.abc import Callable, Iterable
from typing import Final

from cartnet.base.errors import ApiError
from cartnet.replication.replica.fault_gate import Fault
from cartnet.verification.simulator.disk import Killed
from cartnet.verification.simulator.faults.hooks import Hooks
from cartnet.verification.simulator.faults.victims import Victims
from cartnet.verification.workload.findings import Tally

STATEMENTS_MAX: Final = 60
MESSAGES_MAX: Final = 30
"""A crash is scheduled at most this many SQL statements or messages ahead."""

CHECKOUT_STEPS: Final = (b"begin_checkout", b'"take"', b'"taken"', b"finish_checkout")
"""Byte strings that identify the requests, log entries and responses of a checkout."""

HANG_SECONDS: Final = (0.05, 0.3, 1.0, 3.0, 20.0, 60.0)


class ProcessFaults:
    """Injects process faults. Each fault method returns whether it was applied."""

    def __init__(self, victims: Victims, tally: Tally) -> None:
        self._victims = victims
        self._cluster = victims.cluster
        self._random = victims.random
        self._tally = tally
        self._hooks = Hooks()

    def kill(self, name: str) -> None:
        if name in self._cluster.replicas:
            self._cluster.kill(name, power_lost=self._random.random() < 0.5)

    def crash(self) -> bool:
        name = self._victims.running()
        if name is not None:
            self.kill(name)
        return name is not None

    def crash_leader(self) -> bool:
        name = self._victims.leader()
        if name is not None:
            self.kill(name)
        return name is not None

    def crash_all(self) -> bool:
        """Crash all members of one group at once."""
        group = self._random.choice(self._victims.groups)
        running = [name for name in group.names if name in self._cluster.replicas]
        for name in running:
            self.kill(name)
        return bool(running)

    def power_cut(self) -> bool:
        """Cut the power to all target replicas. They restart together or one by one."""
        names = [name for name in self._victims.names if name in self._cluster.replicas]
        self._cluster.kill(*names, power_lost=True)
        if names and self._random.random() < 0.5:
            self._cluster.start(*names)
        return bool(names)

    # --- At chosen points ------------------------------------------------------------

    def crash_at_statement(self) -> bool:
        """Crash a replica just before it runs one of its next few SQL statements."""
        name = self._victims.running()
        if name is None:
            return False
        left = self._random.randrange(STATEMENTS_MAX)

        def matches(sql: str) -> bool:
            nonlocal left
            left -= 1
            return left < 0

        self.crash_before(name, matches)
        return True

    def crash_before(self, name: str, matches: Callable[[str], bool]) -> None:
        """Crash a replica before the first SQL statement that satisfies ``matches``."""
        disk = self._cluster.world.hosts[name].disk

        def before(sql: str) -> None:
            if matches(sql):
                disk.before.pop(before)
                self._tally.reached[f"crashed before {_head(sql)}"] += 1
                raise Killed(lambda: self.kill(name))

        self._hooks.add(disk.before, before)

    def crash_after_commit(self) -> bool:
        """Crash a replica after a COMMIT, before the result is delivered."""
        name = self._victims.running()
        if name is None:
            return False
        disk = self._cluster.world.hosts[name].disk
        left = self._random.randrange(5)

        def after(sql: str) -> None:
            nonlocal left
            left -= sql == "COMMIT"
            if left < 0:
                disk.after.pop(after)
                self._tally.reached["crashed after COMMIT"] += 1
                raise Killed(lambda: self.kill(name))

        self._hooks.add(disk.after, after)
        return True

    def crash_at_message(self) -> bool:
        """Crash a replica just before or after one of its next few network writes."""
        name = self._victims.running()
        if name is None:
            return False
        left = self._random.randrange(MESSAGES_MAX)

        def matches(data: bytes) -> bool:
            nonlocal left
            left -= 1
            return left < 0

        self._crash_at_write(name, matches, "a message")
        return True

    def crash_at_checkout(self) -> bool:
        """Crash a leader just before or after it sends a chosen step of a checkout."""
        name = self._victims.leader()
        if name is None:
            return False
        step = self._random.choice(CHECKOUT_STEPS)
        self._crash_at_write(name, lambda data: step in data, "a step of a checkout")
        return True

    def _crash_at_write(
        self, name: str, matches: Callable[[bytes], bool], description: str
    ) -> None:
        hooks = self._cluster.world.network.before_write.setdefault(name, {})
        after = self._random.random() < 0.5

        def before(data: bytes) -> None:
            if matches(data):
                hooks.pop(before)
                self._tally.reached[f"crashed at {description}"] += 1
                # To crash after the write, use a zero delay so that the write completes
                # first.
                self._cluster.world.clock.callLater(
                    0, self.kill, name
                ) if after else self.kill(name)

        self._hooks.add(hooks, before)

    def disarm(self) -> None:
        """Cancel the scheduled crashes that have not happened yet."""
        self._hooks.clear()

    # --- Pauses ----------------------------------------------------------------------

    def pause(self) -> bool:
        """Pause a whole process, as SIGSTOP does."""
        name = self._pick_favouring_leader()
        if name is not None:
            self.hang(name, self._random.choice(HANG_SECONDS))
        return name is not None

    def pause_all(self) -> bool:
        """Pause all members of one group at once, as on a suspended machine."""
        group = self._random.choice(self._victims.groups)
        seconds = self._random.choice(HANG_SECONDS)
        running = [name for name in group.names if name in self._cluster.replicas]
        for name in running:
            self.hang(name, seconds)
        return bool(running)

    def hang(self, name: str, seconds: float) -> None:
        """Pause one process for ``seconds``."""
        host = self._cluster.world.hosts[name]
        process = host.process
        host.pause()

        def resume() -> None:
            if host.process is process:
                host.resume()

        self._cluster.world.clock.callLater(seconds, resume)

    def resume(self, names: Iterable[str]) -> None:
        """End the hangs of the named processes, and faults from admin commands."""
        for name in names:
            host = self._cluster.world.hosts[name]
            if host.process.is_hung:
                host.resume()
            if (replica := self._cluster.replicas.get(name)) is None:
                continue
            if replica.gate.frozen:
                replica.gate.inject("resume")
            if replica.gate.isolated:
                replica.gate.inject("heal")

    def _pick_favouring_leader(self) -> str | None:
        """Pick a replica, preferably a leader.

        A leader is the better target, because it may not notice that another leader has
        replaced it.
        """
        leader = self._victims.leader() if self._random.random() < 0.5 else None
        return leader or self._victims.running()

    def admin_pause(self) -> bool:
        return self._inject_admin_fault("pause", "resume")

    def isolate(self) -> bool:
        return self._inject_admin_fault("isolate", "heal")

    def _inject_admin_fault(self, begin: Fault, end: Fault) -> bool:
        """Inject a fault as an admin command would, and undo it within seconds."""
        name = self._pick_favouring_leader()
        if name is None:
            return False
        replica = self._cluster.replicas[name]

        def inject(fault: Fault) -> Callable[[], bool]:
            def injected() -> bool:
                if self._cluster.replicas.get(name) is not replica:
                    return False
                try:
                    replica.gate.inject(fault)
                except ApiError:
                    return False
                return True

            return injected

        seconds = self._random.uniform(0, 4)
        self._cluster.world.clock.callLater(seconds, inject(end))
        return inject(begin)()

    def transfer(self) -> bool:
        """Make a leader transfer leadership to a random member."""
        name = self._victims.leader()
        if name is None or self._cluster.replicas[name].gate.is_closed:
            return False
        group = self._cluster.topology.group_of(name)
        try:
            self._cluster.replicas[name].transfer(self._random.choice(group.names))
        except ApiError:
            return False
        return True


def _head(sql: str) -> str:
    """Return the first words of an SQL statement, enough to identify it."""
    words = sql.split()
    return " ".join(words[:3] if words[0] in ("INSERT", "DELETE") else words[:2])
