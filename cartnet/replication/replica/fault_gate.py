"""Fault injection: pauses one replica, or isolates it from the network.

Every event of a replica passes through its gate: incoming data, timers and results from
threads. While the replica is *paused*, events queue up in order, as after SIGSTOP, and
time keeps passing. While it is *isolated*, its connections stay open but lose all data
in both directions. :mod:`cartnet.replication.replica.gated_environment` routes the
clock, network and threads through the gate.
"""

from collections import deque
from collections.abc import Callable
from typing import Any, Final, Literal

from twisted.internet.defer import Deferred
from twisted.internet.interfaces import IDelayedCall, IReactorTime
from twisted.logger import Logger

from cartnet.base.errors import ApiError
from cartnet.replication.replica.status import State

FAULT_SECONDS_MAX: Final = 600.0
"""An injected pause or isolation ends by itself after this long."""


Fault = Literal["pause", "resume", "isolate", "heal"]

FAULTS: Final[tuple[Fault, ...]] = ("pause", "resume", "isolate", "heal")

CHAOS_COMMANDS: Final = frozenset({"pause", "isolate", "heal"})
"""The fault injection commands, which need ``chaos = yes`` in the configuration."""


def require_chaos(allowed: bool, fault: str) -> None:
    """Raise ``forbidden`` if ``fault`` needs fault injection, and that is disabled."""
    if fault in CHAOS_COMMANDS and not allowed:
        raise ApiError(
            "forbidden",
            f"{fault} is switched off; to allow it, set `chaos = yes` in "
            "[admin] of the configuration and restart",
        )


class FaultGate:
    """Delays or drops one replica's events while a fault is injected.

    :ivar frozen: the replica is paused, and its timers do not fire.
    :ivar paused: new events are queued. This stays true after a resume until the queue
        is empty.
    :ivar isolated: all data on the replica's connections is dropped.
    :ivar is_closed: the replica is paused or isolated.
    """

    def __init__(self, name: str, clock: IReactorTime, logger: Logger) -> None:
        """
        :param clock: the process's real clock, which the gate does not affect.
        """
        self.frozen = False
        self.paused = False
        self.isolated = False
        self.is_closed = False
        self._name = name
        self._clock = clock
        self._logger = logger
        self._queue: deque[tuple[Callable[..., Any], tuple[Any, ...]]] = deque()
        self._replay_timer: IDelayedCall | None = None
        self._expiry_timers: dict[Fault, IDelayedCall] = {}
        self._resume_callbacks: list[Callable[[], None]] = []
        self._heal_callbacks: list[Callable[[], None]] = []

    @property
    def state(self) -> State:
        """The replica's state as an outside observer would see it."""
        if self.frozen:
            return "paused"
        return "unreachable" if self.isolated else "alive"

    # --- injecting faults -------------------------------------------------------------

    def inject(self, fault: Fault) -> None:
        """Start or end a fault.

        :raises ApiError: ``conflict`` if the replica is already in that state.
        """
        name = self._name
        match fault:
            case "pause":
                if self.frozen:
                    raise ApiError("conflict", f"{name} is already paused")
                self._pause()
            case "resume":
                if not self.frozen:
                    raise ApiError("conflict", f"{name} is not paused")
                self._resume("this replica is resumed after a pause")
            case "isolate":
                if self.isolated:
                    raise ApiError("conflict", f"{name} is already isolated")
                self._isolate()
            case "heal":
                if not self.isolated:
                    raise ApiError("conflict", f"{name} is not isolated")
                self._heal("this replica is reachable again: its isolation has ended")

    def open(self) -> None:
        """End all faults synchronously, so that they cannot delay a shutdown."""
        for timer in self._expiry_timers.values():
            timer.cancel()
        self._expiry_timers.clear()
        self.isolated = False
        if self.frozen:
            self._unfreeze()
        if self._replay_timer is not None:
            self._replay_timer.cancel()
        if self.paused:
            self._replay_queue()
        self.is_closed = False

    def on_resume(self, callback: Callable[[], None]) -> None:
        """Register a callback for the end of a pause. It runs before queued events."""
        self._resume_callbacks.append(callback)

    def on_heal(self, callback: Callable[[], None]) -> None:
        """Register a callback for the end of an isolation."""
        self._heal_callbacks.append(callback)

    # --- passing events through -------------------------------------------------------

    def run_or_queue(self, action: Callable[..., Any], *args: Any) -> None:
        """Call ``action`` now, or queue it in order if the replica is paused."""
        if self.paused:
            self._queue.append((action, args))
        else:
            action(*args)

    def delay_result[T](self, result: T) -> T | Deferred[T]:
        """Delay a Deferred's result during a pause. Use with ``addBoth``."""
        if not self.paused:
            return result
        delayed: Deferred[T] = Deferred()
        self._queue.append((delayed.callback, (result,)))
        return delayed

    # --- internals ------------------------------------------------------------------

    def _pause(self) -> None:
        if self._replay_timer is not None:
            # Paused again before the queue was replayed, so extend the earlier pause.
            self._replay_timer.cancel()
            self._replay_timer = None
        self.frozen = self.paused = self.is_closed = True
        self._logger.warn("this replica is paused, on purpose, by an admin command")
        self._expire_later("pause", self._resume)

    def _resume(self, message: str) -> None:
        self._cancel_expiry("pause")
        self._logger.warn(message)
        # As after SIGCONT, overdue timers fire before the sockets are read.
        self._unfreeze()
        self._replay_timer = self._clock.callLater(0, self._replay_queue)

    def _unfreeze(self) -> None:
        self.frozen = False
        for callback in self._resume_callbacks:
            callback()

    def _replay_queue(self) -> None:
        self._replay_timer = None
        # Events that these actions cause, such as writes, join the end of the queue, so
        # they run before any new event.
        while self._queue:
            action, args = self._queue.popleft()
            try:
                action(*args)
            except Exception:
                self._logger.failure(
                    "error while handling an event that was queued while this "
                    "replica was paused"
                )
        self.paused = False
        self.is_closed = self.isolated

    def _isolate(self) -> None:
        self.isolated = self.is_closed = True
        self._logger.warn("this replica is isolated, on purpose, by an admin command")
        self._expire_later("isolate", self._heal)

    def _heal(self, message: str) -> None:
        self._cancel_expiry("isolate")
        self.isolated = False
        self.is_closed = self.paused
        self._logger.warn(message)
        for callback in self._heal_callbacks:
            self.run_or_queue(callback)

    def _expire_later(self, fault: Fault, end: Callable[[str], None]) -> None:
        """End the fault after ``FAULT_SECONDS_MAX``, in case nobody else does."""

        def expired() -> None:
            del self._expiry_timers[fault]
            end(f"the injected fault has expired after {FAULT_SECONDS_MAX:g} s")

        self._expiry_timers[fault] = self._clock.callLater(FAULT_SECONDS_MAX, expired)

    def _cancel_expiry(self, fault: Fault) -> None:
        timer = self._expiry_timers.pop(fault, None)
        if timer is not None:
            timer.cancel()
