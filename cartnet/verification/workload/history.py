"""The history of all customer operations, ordered by invocation and return."""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, Literal

import msgspec

from cartnet.base.errors import ApiError

OperationOutcome = Literal["ok", "refused", "nothing", "unknown"]
"""The outcome of an operation. ``refused``: the shop rejected it. ``nothing``: no
attempt was executed. ``unknown``: it may have been executed, or may still be.
"""


@dataclass
class Operation:
    """One call with one idempotency key, including all its retries.

    :ivar user: the user whose cart or orders it concerns, or ``operator``.
    :ivar invoked: the logical time of its invocation.
    :ivar returned: the logical time of its return; None while the outcome is unknown.
    :ivar is_repeat: whether it reuses the key of a finished operation, and so has no
        effect of its own.
    :ivar response: the decoded response, if it succeeded.
    :ivar error: the error that rejected it, or the error of its last failed attempt.
    :ivar by: the name of the client that made the call.
    :ivar called: the start time in seconds, used only for reports.
    :ivar ended: the time in seconds at which it finished or was abandoned.
    :ivar attempts: the number of times that it was sent.
    :ivar direct: whether it went straight to its group, bypassing the balancers.
    :ivar stale: whether it is a read that allows a stale response.
    :ivar rate_limited: whether a rate limit rejected any of its attempts.
    """

    user: str
    call: str
    args: dict[str, Any]
    key: str | None
    invoked: int
    returned: int | None = None
    outcome: OperationOutcome = "unknown"
    response: Any = None
    error: ApiError | None = None
    is_repeat: bool = False
    by: str = ""
    called: float = 0.0
    ended: float | None = None
    attempts: int = 0
    direct: bool = False
    stale: bool = False
    rate_limited: bool = False

    def __str__(self) -> str:
        args = " ".join(f"{name}={value}" for name, value in self.args.items())
        parts = [f"{self.call} {args}".rstrip()]
        parts += [f"of {self.user}"] if self.user else []
        parts += [f"with key {self.key}"] if self.key is not None else []
        code = f" {self.error.code}" if self.error is not None else ""
        returned = "" if self.returned is None else self.returned
        text = f"{' '.join(parts)}: {self.outcome}{code} [{self.invoked}..{returned}]"
        if self.outcome != "ok":
            return text if self.error is None else f"{text} {self.error}"
        response = self.response
        if isinstance(response, dict) and "session" in response:
            response = {**response, "session": "..."}
        return f"{text} {msgspec.json.encode(response).decode()}"


@dataclass
class OperationHistory:
    """All operations, in order of invocation.

    :ivar clock: returns the time in seconds for timestamps; by default always 0.
    """

    operations: list[Operation] = field(default_factory=list)
    clock: Callable[[], float] = float
    _logical_time: int = 0

    def tick(self) -> int:
        """Return the next logical time, which orders invocations and returns."""
        self._logical_time += 1
        return self._logical_time

    def begin(
        self,
        user: str,
        call: str,
        args: dict[str, Any],
        key: str | None,
        by: str = "",
    ) -> Operation:
        operation = Operation(user, call, args, key, self.tick(), by=by)
        operation.called = self.clock()
        self.operations.append(operation)
        return operation

    def end(self, operation: Operation, outcome: OperationOutcome) -> None:
        """Record an operation's outcome.

        If the outcome is unknown, no return time is set, since the operation may still
        take effect.
        """
        operation.outcome = outcome
        operation.ended = self.clock()
        if outcome != "unknown":
            operation.returned = self.tick()
