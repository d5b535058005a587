"""Measures this web server's call rate, latency and number of WebSockets."""

from typing import Final

from twisted.internet.interfaces import IDelayedCall, IReactorTime

from cartnet.base.errors import Code
from cartnet.base.logs.latencies import Latencies, milliseconds
from cartnet.web.report import LoadReport

LOOP_DELAY_SECONDS: Final = 0.1
"""The interval at which the event loop's delay is sampled."""


SERVER_ERRORS: Final[frozenset[str]] = frozenset(
    {"unavailable", "overloaded", "timeout", "internal"}
)
"""The error codes that are the server's fault rather than the caller's."""

_DELAY_SAMPLES: Final = 20
"""The number of recent measurements from which the event loop's delay is taken."""


class LoadMeter:
    """Tracks the web server's API calls and the delay of its event loop.

    :ivar websockets: the number of open WebSockets.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self.websockets = 0
        self._clock = clock
        self._calls = Latencies()
        self._failed_calls = Latencies()
        self._delays = [0.0] * _DELAY_SAMPLES
        self._probe_count = 0
        self._probe_timer: IDelayedCall | None = None

    def start(self) -> None:
        """Start measuring the event loop's delay."""
        due = self._clock.seconds() + LOOP_DELAY_SECONDS
        self._probe_timer = self._clock.callLater(
            LOOP_DELAY_SECONDS, self._on_probe, due
        )

    def stop(self) -> None:
        """Stop measuring the event loop's delay."""
        if self._probe_timer is not None:
            self._probe_timer.cancel()
            self._probe_timer = None

    def record_call(self, seconds: float, error: Code | None) -> None:
        """Record a call that took ``seconds``. ``error`` is None if it succeeded."""
        now = self._clock.seconds()
        self._calls.add(now, seconds)
        if error in SERVER_ERRORS:
            self._failed_calls.add(now, seconds)

    def socket_opened(self) -> None:
        self.websockets += 1

    def socket_closed(self) -> None:
        self.websockets -= 1

    @property
    def loop_delay(self) -> float:
        """The longest time by which a timer recently fired late, in seconds."""
        return max(self._delays)

    def report(self) -> LoadReport:
        now = self._clock.seconds()
        return LoadReport(
            requests_per_second=round(self._calls.per_second(now), 2),
            errors_per_second=round(self._failed_calls.per_second(now), 2),
            p50_ms=milliseconds(self._calls.quantile(now, 0.5)),
            p99_ms=milliseconds(self._calls.quantile(now, 0.99)),
            websockets=self.websockets,
            loop_delay_ms=round(self.loop_delay * 1000, 2),
        )

    def _on_probe(self, due: float) -> None:
        late = max(0.0, self._clock.seconds() - due)
        self._delays[self._probe_count % _DELAY_SAMPLES] = late
        self._probe_count += 1
        self.start()
