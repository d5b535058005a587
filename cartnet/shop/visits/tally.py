"""Counts visits in a web server's memory, and sends them to the inventory in batches.

Only one batch is under way at a time. It is resent unchanged until the inventory has
answered, so that the inventory can recognise it by its number. A crash loses the counts
that have not been sent.
"""

from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from typing import Final

from twisted.internet import defer
from twisted.internet.interfaces import IDelayedCall
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.sender import send
from cartnet.shop.visits.calls import RECORD_VISITS, RecordVisitsArgs
from cartnet.shop.visits.commands import VisitCount
from cartnet.shop.visits.rules import SOURCES_PER_DAY_MAX, open_days
from cartnet.shop.visits.sources import BUILT_IN, OTHER, Source

FLUSH_SECONDS: Final = 60.0
"""The time for which visits are collected before they are sent."""

STOP_SECONDS: Final = 2.0
"""The time for which a stopping web server tries to send its last visits."""

NEW_SOURCES_PER_HOUR_MAX: Final = 5
"""The most sources that one client address can introduce in an hour, on each web
server.
"""

NEW_SOURCES_PER_DAY_MAX: Final = 20
"""The most sources that one client address can introduce in a day, on each web
server.
"""

_HOUR_SECONDS: Final = 3600


class _Day:
    """One day's unsent visits, and the sources that have a count of their own.

    Anybody can invent sources, so both their number and each client's share are
    limited. Only clients that have introduced a source are remembered.
    """

    def __init__(self) -> None:
        self.unsent: Counter[Source] = Counter()
        self._known: set[Source] = set()
        self._introductions: dict[str, list[float]] = {}

    def admit(self, source: Source, client: Callable[[], str], now: float) -> bool:
        """Return whether a source gets a count of its own, and remember it if so."""
        if source in self._known:
            return True
        if len(self._known) >= SOURCES_PER_DAY_MAX:
            return False
        if address := client():
            times = self._introductions.setdefault(address, [])
            recent = sum(now - each < _HOUR_SECONDS for each in times)
            if (
                recent >= NEW_SOURCES_PER_HOUR_MAX
                or len(times) >= NEW_SOURCES_PER_DAY_MAX
            ):
                return False
            times.append(now)
        self._known.add(source)
        return True

    def take_counts(self) -> tuple[VisitCount, ...]:
        """Remove and return the unsent visits."""
        unsent, self.unsent = self.unsent, Counter()
        return tuple(
            (s.name, s.medium or "", s.campaign or "", visits, s in BUILT_IN)
            for s, visits in unsent.items()
        )


class VisitTally:
    """Counts one web server's visits. Without unsent visits, it has no timer."""

    def __init__(
        self, inventory: Client, environment: Environment, logger: Logger
    ) -> None:
        self._inventory = inventory
        self._clock = environment.clock
        self._wall = environment.wall
        self._logger = logger
        self._writer = environment.token_bytes(16).hex()
        self._sequence = 0
        self._days: dict[str, _Day] = {}
        self._batch: RecordVisitsArgs | None = None
        self._sending = defer.DeferredLock()
        self._timer: IDelayedCall | None = None
        self._is_stopped = False

    def count(self, day: str, source: Source, client: Callable[[], str]) -> None:
        """Count a visit. A source that exceeds the limits counts as ``other``.

        :param day: today's date in the shop's time zone.
        :param client: returns the visitor's network address, or an empty string if
            visitors cannot be told apart. It is called only for a new source.
        """
        counts = self._days.get(day)
        if counts is None:
            counts = self._days[day] = _Day()
        if source not in BUILT_IN and not counts.admit(
            source, client, self._clock.seconds()
        ):
            source = OTHER
        counts.unsent[source] += 1
        if self._timer is None:
            self._schedule()

    async def stop(self) -> None:
        """Send the remaining visits, but give up after ``STOP_SECONDS``."""
        self._is_stopped = True
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        with suppress(defer.TimeoutError):
            await self._flush().addTimeout(STOP_SECONDS, self._clock)

    def _schedule(self) -> None:
        if not self._is_stopped:
            self._timer = self._clock.callLater(FLUSH_SECONDS, self._flush)

    def _flush(self) -> defer.Deferred[None]:
        self._timer = None
        return self._sending.run(self._send_all)

    async def _send_all(self) -> None:
        """Send the unanswered batch, and then one batch for each day with visits."""
        self._forget_closed_days()
        if self._batch is not None and not await self._deliver(self._batch):
            return
        for day, counts in sorted(self._days.items()):
            if counts.unsent:
                self._sequence += 1
                self._batch = RecordVisitsArgs(
                    self._writer, self._sequence, day, counts.take_counts()
                )
                if not await self._deliver(self._batch):
                    return

    async def _deliver(self, batch: RecordVisitsArgs) -> bool:
        """Send a batch, and return False if it must be sent again later."""
        try:
            await send(self._inventory.call, RECORD_VISITS.bind(batch), resend=True)
        except ApiError as error:
            if error.code != "bad_request":
                if self._timer is None:
                    self._schedule()
                return False
            self._logger.warn(
                "Some visits were not counted, because the inventory refused them:"
                " {error}",
                error=error.message,
            )
        self._batch = None
        return True

    def _forget_closed_days(self) -> None:
        oldest = open_days(int(self._wall()))[0]
        self._days = {day: each for day, each in self._days.items() if day >= oldest}
