"""Chooses and injects the faults of one group, one after another."""

import threading
import time
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from random import Random
from typing import Any, Final

from tests.system.conditions import eventually
from tests.system.storm.injectors import FaultInjector
from tests.system.storm.outages import OutageLog

FAULT_SECONDS_MAX: Final = 3.0
LONG_FAULT_SECONDS_MAX: Final = 25.0
LONG_SHARE: Final = 0.1
"""The share of faults that, in a long run, last long enough for TCP's retransmission to
back off.
"""

PARTITION_SECONDS_MAX: Final = 6.0
BETWEEN_SECONDS_MAX: Final = 6.0
"""Sometimes long enough for leadership to return to the preferred replica, and for
calls to be checked outside any outage.
"""

STATUS_PAUSE_SECONDS: Final = 0.1
SHARES: Final = {"transfer": 0.1, "lose": 0.15, "several": 0.15, "estrange": 0.1}
"""The probability of each scenario. The rest are other faults of a single replica."""

VOTERS: Final = frozenset({"leader", "follower", "candidate"})


class FaultScheduler(threading.Thread):
    """A thread that injects faults into one group until it is stopped.

    A fault affects one replica or several, possibly a majority. Data is never lost
    permanently, because a disk is corrupted only while all other replicas are healthy.

    :param storm_seconds: the planned duration of the run.
    :ivar counts: the number of faults of each kind.
    :ivar healed_at: when the last fault was removed.
    :ivar failure: the exception that ended the thread, if any.
    """

    def __init__(
        self,
        group: str,
        members: Sequence[str],
        injector: FaultInjector,
        outages: OutageLog,
        random: Random,
        storm_seconds: float,
    ) -> None:
        super().__init__(name=f"faults of {group}")
        self.group = group
        self.counts: Counter[str] = Counter()
        self.failure: BaseException | None = None
        self.healed_at = time.monotonic()
        self.stop_requested = threading.Event()
        self._members = members
        self._injector = injector
        self._outages = outages
        self._random = random
        self._long_seconds = min(storm_seconds / 20, LONG_FAULT_SECONDS_MAX)
        self._latent_damage: set[str] = set()
        """The replicas whose files have damage that may be discovered at any time."""

    def run(self) -> None:
        try:
            while not self.stop_requested.wait(
                self._random.uniform(0, BETWEEN_SECONDS_MAX)
            ):
                self._run_scenario()
                self.wait_until_healthy()
        except BaseException as failure:
            self.failure = failure

    def _run_scenario(self) -> None:
        rest = max(0, 1 - sum(SHARES.values()))
        (kind,) = self._random.choices([*SHARES, "one"], [*SHARES.values(), rest])
        others = sorted(self._injector.faults.keys() - self._injector.losing)
        match kind:
            case "transfer":
                self._transfer(self._random.choice(self._members))
            case "lose":
                losing = self._random.choice(sorted(self._injector.losing))
                self._inject({self._victim(): losing})
            case "estrange" if self._injector.partition_from_group is not None:
                self._partition_from_group(
                    self._victim(), self._injector.partition_from_group
                )
            case "several":
                count = self._random.randint(2, len(self._members))
                names = self._random.sample(self._members, count)
                self._inject({name: self._random.choice(others) for name in names})
            case _:
                self._inject({self._victim(): self._random.choice(others)})

    def _victim(self) -> str:
        """Choose the leader half of the time, and otherwise any member."""
        if self._random.random() < 0.5:
            return eventually(self._leader, f"{self.group} has a leader")
        return self._random.choice(self._members)

    def _inject(self, faults: dict[str, str]) -> None:
        """Inject faults into several replicas at once, then heal them one by one."""
        leader = self._leader()
        changes = []
        for name, fault in faults.items():
            self.counts[fault] += 1
            begin, _ = self._injector.faults[fault]
            changes.append(self._outages.begin(fault, name))
            begin(name)
        if leader is not None and leader not in faults and self._leader() == leader:
            # The leader is unaffected, so no election is expected unless the majority
            # is lost.
            for change in changes:
                change.electing = False
        possible_learners = []
        for name, fault in faults.items():
            _, end = self._injector.faults[fault]
            long = self._random.random() < LONG_SHARE
            seconds_max = self._long_seconds if long else FAULT_SECONDS_MAX
            time.sleep(self._random.uniform(0, seconds_max))
            end(name)
            self.healed_at = time.monotonic()
            if fault in self._injector.latent:
                self._latent_damage.add(name)
            if fault in self._injector.losing or name in self._latent_damage:
                possible_learners.append(name)
            else:
                self._outages.heal(name)
                self._wait_until_votes(name)
                self._outages.end(name)
        # A replica that has lost its data needs all its peers before it may vote again.
        for name in possible_learners:
            self._wait_until_votes(name)
            self._outages.end(name)

    def _partition_from_group(
        self, name: str, partition: Callable[[str, str], AbstractContextManager[None]]
    ) -> None:
        """Partition a replica from another group for a while."""
        other = self._random.choice(self._outages.others(self.group))
        self.counts["estrange"] += 1
        with self._outages.partition_from_group(name, other), partition(name, other):
            self.stop_requested.wait(self._random.uniform(0, PARTITION_SECONDS_MAX))
        self.healed_at = time.monotonic()

    def _transfer(self, name: str) -> None:
        self._outages.move(self.group, name)
        reply = self._injector.admin_command(f"transfer {self.group} {name}")
        self._outages.move(self.group, name)
        self.counts["transfer" if "ok" in reply else "transfer refused"] += 1

    # --- Group status ---

    def _statuses(self) -> list[dict[str, Any]]:
        """Return the members' statuses, or an empty list if the request fails."""
        statuses: list[dict[str, Any]] = self._injector.admin_command(
            f"status {self.group}"
        ).get("ok", [])
        return statuses

    def _leader(self) -> str | None:
        leading = [each["name"] for each in self._statuses() if _role(each) == "leader"]
        return leading[0] if leading else None

    def _wait_until_votes(self, name: str) -> None:
        def votes() -> bool:
            return any(
                each["name"] == name and _role(each) in VOTERS
                for each in self._statuses()
            )

        try:
            eventually(votes, f"{name} votes", STATUS_PAUSE_SECONDS)
        except AssertionError as error:
            reply = self._injector.admin_command(f"status {self.group}")
            raise AssertionError(f"{error}, after {self.counts}: {reply}") from None

    def wait_until_healthy(self) -> None:
        """Wait until all members are healthy and have applied all earlier commits.

        :raises AssertionError: the wait timed out.
        """
        committed: list[int] = []

        def is_healthy() -> bool:
            statuses = self._statuses()
            roles = sorted(_role(each) for each in statuses)
            if roles != ["follower"] * (len(self._members) - 1) + ["leader"]:
                return False
            committed.append(max(each["commit"] for each in statuses))
            return all(each["applied"] >= committed[0] for each in statuses)

        eventually(is_healthy, f"{self.group} is healthy", STATUS_PAUSE_SECONDS)

    def wait_until_equal(self) -> None:
        """Wait until all members report the same digest, covering all earlier commits.

        :raises AssertionError: the wait timed out.
        """
        committed: list[int] = []

        def equal() -> bool:
            statuses = self._statuses()
            committed.append(
                max((each.get("commit", 0) for each in statuses), default=0)
            )
            shown = {
                (each.get("digest_index"), each.get("digest")) for each in statuses
            }
            return len(shown) == 1 and (shown.pop()[0] or 0) >= committed[0] > 0

        eventually(equal, f"{self.group} has one digest", STATUS_PAUSE_SECONDS)


def _role(status: dict[str, Any]) -> str:
    """Return a replica's role, or ``-`` if it is not alive."""
    role: str = status.get("role", "-")
    return role
