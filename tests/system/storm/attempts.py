"""Records every attempt at a call as its client saw it."""

import threading
import time
from collections import Counter, defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Final, override

from tests.system.customers import TRANSIENT, RetryingClient
from tests.system.line_clients import ErrorResponse, NoResponse

SLOW_SECONDS: Final = 0.2
"""Slower attempts are recorded in full, to be checked against the outages."""

TIMEOUT_SECONDS: Final = 5.0
"""A balancer must respond within the request timeout (3 s) plus a second. A client that
has waited longer drops the connection.
"""

LOST: Final = "lost"
ANSWERED: Final = "answered"


@dataclass(frozen=True)
class Attempt:
    """One attempt at a call, and its outcome.

    :ivar groups: the groups that the call needs.
    :ivar balancer: the replica that received the request.
    :ivar connected: when the connection was opened. This, ``sent`` and ``ended`` are
        seconds on the monotonic clock.
    :ivar outcome: ``answered``, ``lost`` or an error code.
    :ivar message: the error message.
    """

    call: str
    user: str
    groups: frozenset[str]
    balancer: str
    connected: float
    sent: float
    ended: float
    outcome: str
    message: str = ""

    @property
    def seconds(self) -> float:
        return self.ended - self.sent


@dataclass
class AttemptLog:
    """Statistics of all attempts, with full details for the slow or failed ones.

    :ivar noted: the attempts that were slow, failed with a transient error or were
        lost.
    :ivar outcomes: the count of each outcome, by call.
    :ivar slowest: the duration of the slowest attempt in seconds, by call.
    """

    noted: list[Attempt] = field(default_factory=list)
    outcomes: dict[str, Counter[str]] = field(
        default_factory=lambda: defaultdict(Counter)
    )
    slowest: dict[str, float] = field(default_factory=lambda: defaultdict(float))
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def add(self, attempt: Attempt) -> None:
        failed = attempt.outcome == LOST or attempt.outcome in TRANSIENT
        call = attempt.call
        with self._lock:
            self.outcomes[call][attempt.outcome] += 1
            self.slowest[call] = max(self.slowest[call], attempt.seconds)
            if failed or attempt.seconds > SLOW_SECONDS:
                self.noted.append(attempt)


class RecordingClient(RetryingClient):
    """A client that records every attempt.

    :param balancers: the balancers' names by address, in the order to try them.
    :param shards: the names of all shards.
    """

    def __init__(
        self,
        user: str,
        password: str,
        balancers: Mapping[str, str],
        shards: frozenset[str],
        record: AttemptLog,
    ) -> None:
        super().__init__(user, list(balancers), password, TIMEOUT_SECONDS)
        self._names = balancers
        self._shards = shards
        self._record = record
        self._address = ""
        self._connected = 0.0

    @override
    def _attempt(
        self, balancer: str, call: str, args: dict[str, Any], fields: dict[str, Any]
    ) -> dict[str, Any]:
        sent = time.monotonic()
        if self._line is None:
            self._address = balancer
            self._connected = sent
        outcome, message = ANSWERED, ""
        try:
            return super()._attempt(balancer, call, args, fields)
        except (ErrorResponse, NoResponse) as error:
            outcome = error.code if isinstance(error, ErrorResponse) else LOST
            message = error.message if isinstance(error, ErrorResponse) else str(error)
            raise
        finally:
            self._record.add(
                Attempt(
                    call,
                    self.user,
                    self._groups(call, fields.get("session", "")),
                    self._names[self._address],
                    self._connected,
                    sent,
                    time.monotonic(),
                    outcome,
                    message,
                )
            )

    def _groups(self, call: str, session: str) -> frozenset[str]:
        """Return the groups that a call needs, given its session token."""
        session_group = (
            frozenset({session.partition(".")[0]}) if session else frozenset()
        )
        match call:
            case "create_account":
                return self._shards | {"lb"}
            case "login" if self.user != "operator":
                return self._shards | {"lb"}
            case "login" | "get_inventory" | "get_items":
                return frozenset({"it"})
            case "checkout":
                return session_group | {"it"}
            case "get_order" | "mark_order" | "confirm_payment" | "cancel_order":
                return session_group | self._shards | {"it"}
            case _:
                return session_group
