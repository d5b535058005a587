"""One upgrade, from the first old process to what was found."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from random import Random
from typing import Final

from cartnet import __version__
from cartnet.base.limits import RECOUNT_SECONDS
from tests.released import FIRST, FORMATS, source
from tests.system.clusters import Cluster, running
from tests.system.storm.judge import Judge
from tests.system.storm.yardstick import Machine, Yardstick
from tests.system.upgrade.groups import Groups
from tests.system.upgrade.people import Clientele
from tests.system.waiting import eventually

WAITED_SECONDS_MAX: Final = 1.0
"""Nobody waits for longer for an answer, in seconds that the machine gave."""

SHOPPERS: Final = 2
"""Besides those with windows of their own, and those who register and restock."""

KILLS_MIN: Final = 3
"""How often one process at least is killed while it starts."""

RECOUNTED_SECONDS: Final = RECOUNT_SECONDS + 5
"""So long after all have started each has recounted its tables, and has had the time to
find something."""

EXTRA: Final = "[timing]\nlog_kept = 100\n"
"""A short log, so that who was away for long needs a snapshot."""


@dataclass(frozen=True)
class Plan:
    """What is done to whom.

    :ivar order: in which the replicas' processes are replaced.
    :ivar killed: one that is killed while it starts, again and again.
    :ivar absent: one that is away until all others have been replaced. It is the last
        of its group, which has a majority meanwhile.
    """

    order: tuple[str, ...]
    killed: str
    absent: str

    @classmethod
    def draw(cls, groups: Mapping[str, Sequence[str]], random: Random) -> Plan:
        order = [name for group in groups for name in groups[group]]
        random.shuffle(order)
        absent = max(random.choice(list(groups.values())), key=order.index)
        killed = random.choice([name for name in order if name != absent])
        return cls(tuple(order), killed, absent)

    def __str__(self) -> str:
        return (
            f"{' '.join(self.order)}; {self.killed} is killed again and again,"
            f" {self.absent} is away until the end"
        )


@dataclass(frozen=True)
class Outcome:
    """What an upgrade was like for those who shopped.

    :ivar lines: for a person.
    :ivar longest: the longest that anybody waited, in seconds that the machine gave.
    :ivar machine: what there was of it.
    """

    lines: Sequence[str]
    longest: float
    machine: Machine


class Upgrade:
    """Replaces the release that runs a cluster.

    :param seconds: how long that takes at least, the next recounts included; 0 for as
        quickly as it can be done, and without them.
    :param release: the version that the cluster starts with.
    """

    def __init__(
        self, cluster: Cluster, plan: Plan, seconds: float, release: str
    ) -> None:
        self._release = release
        self._cluster = cluster
        self._plan = plan
        self._seconds = seconds
        self._groups = Groups(cluster)

    def run(self, random: Random) -> Outcome:
        """Do it.

        :raises AssertionError: anything is wrong but that somebody had to wait.
        """
        cluster = self._cluster
        self._start_old()
        people = Clientele(cluster, random)
        measured = cluster.folder / "yardstick"
        yardstick = Yardstick(measured)
        with yardstick, self._judged(random):
            eventually(lambda: measured.stat().st_size, "the yardstick measures")
            began = time.monotonic()
            people.open(SHOPPERS)
            try:
                self._replace_all(people, began)
                people.shop_on()
            finally:
                people.close()
            ended = time.monotonic()
        cluster.stop()
        # Who starts holds each row of its tables against their digest.
        cluster.start_all()
        people.verify()
        cluster.stop()
        assert not list(cluster.folder.glob("db/*.set-aside-*"))
        checked = cluster.tool("check")
        assert checked.returncode == 0, checked.stdout + checked.stderr
        given = yardstick.given()
        machine = yardstick.machine(began, ended)
        longest = people.waits.longest(given)
        lines = [*people.report(given), str(machine)]
        return Outcome(lines, longest.seconds(given), machine)

    def _start_old(self) -> None:
        """Start the released version, with a console of its own."""
        cluster = self._cluster
        cluster.environment = {"PYTHONPATH": str(source(self._release))}
        for name in cluster.addresses:
            self._start(name)
        cluster.start("console", "--role", "console", "--admin", "none")
        cluster.wait_until_serving()
        cluster.wait_until_says("console", "serving after")
        cluster.environment = {}

    def _start(self, name: str) -> None:
        """Start a replica's process; the first that is replaced has the admin line."""
        options = () if name == self._plan.order[0] else ("--admin", "none")
        self._cluster.start(name, "--replica", name, *options)

    @contextmanager
    def _judged(self, random: Random) -> Iterator[None]:
        """Have the customers of a live check shop as well, that of the release or
        today's, where there is time for their verdict."""
        if not self._seconds:
            yield
            return
        released = ["env", f"PYTHONPATH={source(self._release)}"]
        way: list[str] = random.choice([released, []])
        print(f"live check: {'of the release' if way else 'of today'}", flush=True)
        seed = random.randrange(1_000_000)
        with Judge(self._cluster.folder, way, self._seconds, seed) as judge:
            yield
            judge.check()
        print(judge.verdict(), flush=True)

    def _replace_all(self, people: Clientele, began: float) -> None:
        """Replace one process after the other, evenly over the time that there is."""
        cluster, groups, absent = self._cluster, self._groups, self._plan.absent
        seconds = max(0.0, self._seconds - RECOUNTED_SECONDS)
        for number, name in enumerate(self._plan.order, 1):
            due = began + seconds * number / len(self._plan.order)
            if name == self._plan.killed:
                cluster.kill(name)
                self._start_again_and_again(name, due)
            else:
                cluster.stop(name)
                if name != absent:
                    self._start(name)
            groups.wait_until_whole(groups.of(name))
            _pause_until(due)
        groups.wait_until_only_waits(absent, FORMATS[self._release])
        people.shop_on()
        self._start(absent)
        groups.wait_until_upgraded()
        if self._seconds:
            _pause_until(time.monotonic() + RECOUNTED_SECONDS)

    def _start_again_and_again(self, name: str, due: float) -> None:
        """Start a replica, and kill it at another point of its start each time."""
        log = self._cluster.folder / "logs" / f"{name}.log"
        moments: tuple[tuple[Callable[[], str], str], ...] = (
            (partial(self._cluster.out, name), f"cartnet {__version__}"),
            (log.read_text, "recovered: "),
            (log.read_text, "connected to "),
        )
        times = 0
        while times < KILLS_MIN or time.monotonic() < due:
            said, text = moments[times % len(moments)]
            before = said().count(text)
            self._start(name)
            eventually(partial(_says_more, said, text, before), f"{name} says {text!r}")
            self._cluster.kill(name)
            times += 1
        self._start(name)


def _says_more(said: Callable[[], str], text: str, before: int) -> bool:
    return said().count(text) > before


def _pause_until(due: float) -> None:
    time.sleep(max(0.0, due - time.monotonic()))


def upgrade(
    folder: Path, seed: int, seconds: float = 0, release: str = FIRST
) -> Outcome:
    """Upgrade a new cluster in ``folder``, and say in which order.

    :raises AssertionError: anything is wrong but that somebody had to wait.
    """
    random = Random(seed)
    with running(folder, console=True, extra=EXTRA) as cluster:
        groups = {group: cluster.members(group) for group in cluster.groups}
        plan = Plan.draw(groups, random)
        print(f"seed {seed}: {plan}", flush=True)
        return Upgrade(cluster, plan, seconds, release).run(random)
