"""A simulated process, which is running, paused or dead."""

from collections import deque
from collections.abc import Callable
from typing import Any, Literal

Cause = Literal["hang", "stall"]
"""The cause of a pause. A stall is one of the short pauses of a starved process."""


class SimulatedProcess:
    """Runs the callbacks of one simulated process, unless it is paused or dead.

    While the process is paused (as by SIGSTOP), events queue up in order. After it has
    ended, they are dropped.

    :ivar paused: whether the process is hung or stalled.
    :ivar on_step: called after each event, so that checkers can inspect the process.
    """

    def __init__(self) -> None:
        self.alive = True
        self.paused = False
        self._causes: set[Cause] = set()
        self.on_step: Callable[[], None] | None = None
        self._waiting: deque[tuple[Callable[..., object], tuple[Any, ...]]] = deque()

    @property
    def is_hung(self) -> bool:
        return "hang" in self._causes

    def enter(self, function: Callable[..., object], *args: Any) -> None:
        """Run ``function`` now, queue it if paused, or drop it after a crash."""
        if not self.alive:
            return
        if self.paused:
            self._waiting.append((function, args))
            return
        function(*args)
        # The function may have killed the process.
        if self.alive and self.on_step is not None:
            self.on_step()

    def pause(self, cause: Cause = "hang") -> None:
        self._causes.add(cause)
        self.paused = True

    def resume(self, cause: Cause = "hang") -> None:
        """End a pause, and run the queued events unless another pause continues."""
        self._causes.discard(cause)
        self.paused = bool(self._causes)
        while self._waiting and self.alive and not self.paused:
            function, args = self._waiting.popleft()
            self.enter(function, *args)

    def end(self) -> None:
        self.alive = False
        self._waiting.clear()
