"""Fault injection: pauses one replica, or isolates it from the network.

Every event of a replica passes through its gate: incoming data, timers and results from
threads. While the replica is *paused*, events queue up in order, as after SIGSTOP, and
time keeps passing. While it is *isolated*, its connections stay open but lose all data
in both directions. :mod:`cartnet.replication.replica.gated_environment` routes the
clock, network and threads through the gate.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Final, Literal, TypeVar

from twisted.internet.defer import Deferred

from cartnet.base.errors import Refused
from cartnet.base.limits import FAULT_SECONDS_MAX

if TYPE_CHECKING:
    from twisted.internet.interfaces import IDelayedCall, IReactorTime
    from twisted.logger import Logger

    from cartnet.replication.replica.status import State

T = TypeVar("T")

Fault = Literal["pause", "resume", "isolate", "heal"]

FAULTS: Final[tuple[Fault, ...]] = ("pause", "resume", "isolate", "heal")

CHAOTIC: Final = frozenset({"pause", "isolate", "heal"})
"""The commands that need ``chaos = yes`` in the configuration."""


def require_chaos(allowed: bool, fault: str) -> None:
    """Raise ``forbidden`` if ``fault`` needs the chaos setting and that is off."""
    if fault in CHAOTIC and not allowed:
        raise Refused(
            "forbidden",
            f"{fault} is switched off; to switch it on put `chaos = yes` into [admin]"
            " of the configuration, and start again",
        )


class Gate:
    """Delays or drops one replica's events while a fault is injected.

    :ivar frozen: the replica is paused, and its timers do not fire.
    :ivar paused: new events are queued. This stays true after a resume until the queue
        is empty.
    :ivar isolated: all data on the replica's connections is dropped.
    :ivar is_closed: the replica is paused or isolated.
    """

    def __init__(self, name: str, clock: IReactorTime, logger: Logger) -> None:
        """:param clock: the process's real clock, which the gate does not affect."""
        self.frozen = False
        self.paused = False
        self.isolated = False
        self.shut = False
        self._name = name
        self._clock = clock
        self._logger = logger
        self._waiting: deque[tuple[Callable[..., Any], tuple[Any, ...]]] = deque()
        self._going_on: IDelayedCall | None = None
        self._expiring: dict[Fault, IDelayedCall] = {}
        self._on_resume: list[Callable[[], None]] = []
        self._on_heal: list[Callable[[], None]] = []

    @property
    def state(self) -> State:
        """The replica's state as an outside observer would see it."""
        if self.frozen:
            return "paused"
        return "unreachable" if self.isolated else "alive"

    # --- injecting faults -------------------------------------------------------------

    def inject(self, fault: Fault) -> None:
        """Start or end a fault.

        :raises Refused: ``conflict`` if the replica is already in that state.
        """
        name = self._name
        match fault:
            case "pause":
                if self.frozen:
                    raise Refused("conflict", f"{name} is paused already")
                self._pause()
            case "resume":
                if not self.frozen:
                    raise Refused("conflict", f"{name} is not paused")
                self._resume("goes on")
            case "isolate":
                if self.isolated:
                    raise Refused("conflict", f"{name} is isolated already")
                self._isolate()
            case "heal":
                if not self.isolated:
                    raise Refused("conflict", f"{name} is not isolated")
                self._heal("is reachable again")

    def open(self) -> None:
        """End all faults synchronously, so that they cannot delay a shutdown."""
        for expiring in self._expiring.values():
            expiring.cancel()
        self._expiring.clear()
        self.isolated = False
        if self.frozen:
            self._rearm()
        if self._going_on is not None:
            self._going_on.cancel()
        if self.paused:
            self._go_on()
        self.shut = False

    def on_resume(self, rearm: Callable[[], None]) -> None:
        """Register a callback for the end of a pause. It runs before queued events."""
        self._on_resume.append(rearm)

    def on_heal(self, mend: Callable[[], None]) -> None:
        """Register a callback for the end of an isolation."""
        self._on_heal.append(mend)

    # --- passing events through -------------------------------------------------------

    def enter(self, act: Callable[..., Any], *args: Any) -> None:
        """Call ``action`` now, or queue it in order if the replica is paused."""
        if self.paused:
            self._waiting.append((act, args))
        else:
            act(*args)

    def held(self, result: T) -> T | Deferred[T]:
        """Delay a Deferred's result during a pause. Use with ``addBoth``."""
        if not self.paused:
            return result
        later: Deferred[T] = Deferred()
        self._waiting.append((later.callback, (result,)))
        return later

    # --- internals ------------------------------------------------------------------

    def _pause(self) -> None:
        if self._going_on is not None:
            # Paused again before the queue was replayed, so extend the earlier pause.
            self._going_on.cancel()
            self._going_on = None
        self.frozen = self.paused = self.shut = True
        self._logger.warn("is paused, on purpose")
        self._expire_later("pause", self._resume)

    def _resume(self, how: str) -> None:
        self._stop_expiring("pause")
        self._logger.warn(how)
        # As after SIGCONT, overdue timers fire before the sockets are read.
        self._rearm()
        self._going_on = self._clock.callLater(0, self._go_on)

    def _rearm(self) -> None:
        self.frozen = False
        for rearm in self._on_resume:
            rearm()

    def _go_on(self) -> None:
        self._going_on = None
        # Events that these actions cause, such as writes, join the end of the queue, so
        # they run before any new event.
        while self._waiting:
            act, args = self._waiting.popleft()
            try:
                act(*args)
            except Exception:
                self._logger.failure("what waited for this replica has failed")
        self.paused = False
        self.shut = self.isolated

    def _isolate(self) -> None:
        self.isolated = self.shut = True
        self._logger.warn("is isolated, on purpose")
        self._expire_later("isolate", self._heal)

    def _heal(self, how: str) -> None:
        self._stop_expiring("isolate")
        self.isolated = False
        self.shut = self.paused
        self._logger.warn(how)
        for mend in self._on_heal:
            self.enter(mend)

    def _expire_later(self, fault: Fault, end: Callable[[str], None]) -> None:
        """End the fault after ``FAULT_SECONDS_MAX``, in case nobody else does."""

        def expired() -> None:
            del self._expiring[fault]
            end(f"has been so for {FAULT_SECONDS_MAX:g} s: that ends by itself")

        self._expiring[fault] = self._clock.callLater(FAULT_SECONDS_MAX, expired)

    def _stop_expiring(self, fault: Fault) -> None:
        expiring = self._expiring.pop(fault, None)
        if expiring is not None:
            expiring.cancel()
