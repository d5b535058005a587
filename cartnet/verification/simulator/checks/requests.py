"""Checks the reads and proposals that request handlers make on a replica.

For the manual:

:invariant R12: A linearizable read sees every write that was acknowledged before the
    read began.
"""

from collections import Counter
from collections.abc import Callable
from typing import Any

import msgspec
from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.base.errors import OUTCOME_UNKNOWN, ApiError
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.tables import CacheView
from cartnet.replication.replica.replica import Replica
from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.workload.findings import GuaranteeViolation, Tally


class RequestChecker:
    """Checks the linearizable reads and the proposals on all replicas of one group."""

    def __init__(self, committed_log: CommittedLog, tally: Tally) -> None:
        self._committed_log = committed_log
        self._tally = tally
        self._proposed: Counter[bytes] = Counter()
        self._rejected: Counter[bytes] = Counter()
        self._last_probe = "", 0
        self._violation: GuaranteeViolation | None = None

    def instrument(self, replica: Replica) -> None:
        """Wrap a replica's ``read`` and ``propose`` methods with checks."""
        replica.read = self._wrap_read(replica)  # type: ignore[method-assign]
        replica.propose = self._wrap_propose(replica)  # type: ignore[method-assign]

    def on_step(self, replica: Replica) -> None:
        """Raise any violation found so far, and send a test read to a lagging leader.

        :raises GuaranteeViolation: a read returned stale data.
        """
        if self._violation is not None:
            raise self._violation
        raft = replica.raft
        if raft is not None and raft.is_leader and not replica.gate.is_closed:
            behind = raft.applied_index < self._committed_log.applied_index
            if behind and (
                raft.term < self._committed_log.led_term or not raft.may_serve
            ):
                self._probe(replica)

    def _probe(self, replica: Replica) -> None:
        """Read from a leader that was just elected or may have been replaced.

        Customers' requests rarely arrive at exactly that moment.
        """
        probe = replica.name, self._committed_log.applied_index
        if probe == self._last_probe:
            return
        self._last_probe = probe
        self._tally.reached["a lagging leader received a read"] += 1
        try:
            reading = replica.read(lambda tables: None)
        except ApiError:
            return
        reading.addErrback(lambda failure: failure.trap(ApiError))

    # --- R12: a read sees everything that was applied before it began ----------------

    def _wrap_read(self, replica: Replica) -> Any:
        original = replica.read

        def read(query: Callable[[Any], Any], *, stale: bool = False) -> Deferred[Any]:
            if stale:
                return original(query, stale=True)
            # A write is acknowledged only after some replica has applied it.
            min_index = self._committed_log.applied_index

            def checked_query(tables: Any) -> Any:
                self._check_read(replica, tables, min_index)
                return query(tables)

            return original(checked_query)

        return read

    def _check_read(self, replica: Replica, tables: Any, min_index: int) -> None:
        # No isinstance() here: an old release has its own class.
        if type(tables).__name__ == CacheView.__name__:
            assert replica.raft is not None
            applied = replica.raft.applied_index
            self._tally.reached["a read was served from memory"] += 1
        else:
            cursor = tables.cursor.connection.plain_cursor()
            (applied,) = cursor.execute(
                "SELECT applied_index FROM hard_state"
            ).fetchone()
        try:
            self._tally.require(
                "R12 a read sees every entry applied before it began",
                applied >= min_index,
                replica.name,
                " reads at index ",
                applied,
                ", but the group had applied ",
                min_index,
            )
        except GuaranteeViolation as violation:
            # Raise it later: the replica would treat it as an error of the query.
            self._violation = self._violation or violation

    # --- S10: a rejected proposal is never committed ---------------------------------

    def _wrap_propose(self, replica: Replica) -> Any:
        original = replica.propose

        def propose(command: Command) -> Deferred[Any]:
            result = original(command)
            proposal = msgspec.json.encode(command)
            self._proposed[proposal] += 1

            def failed(reason: Failure) -> Failure:
                error = reason.value
                if isinstance(error, ApiError) and error.code not in OUTCOME_UNKNOWN:
                    self._rejected[proposal] += 1
                return reason

            return result.addErrback(failed)

        return propose

    def check_rejected(self) -> None:
        """Check that no proposal reported as not executed is in the committed log."""
        committed: Counter[bytes] = Counter()
        for _, payload in self._committed_log.committed.values():
            if payload.startswith(b"["):
                committed[bytes(msgspec.json.decode(payload, type=_Stamped)[1])] += 1
        for proposal, rejected in self._rejected.items():
            self._tally.require(
                "S10 a rejected proposal is not in the log",
                committed[proposal] <= self._proposed[proposal] - rejected,
                proposal,
                " was proposed ",
                self._proposed[proposal],
                " times, rejected ",
                rejected,
                " times, and committed ",
                committed[proposal],
                " times",
            )


_Stamped = tuple[int, msgspec.Raw]
