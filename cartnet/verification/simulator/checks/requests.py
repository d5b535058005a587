"""Checks the reads and proposals that request handlers make on a replica."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import msgspec
from twisted.python.failure import Failure

from cartnet.base.errors import OUTCOME_UNKNOWN, Refused
from cartnet.replication.objects.tables import Memory
from cartnet.verification.workload.findings import Incorrect

if TYPE_CHECKING:
    from twisted.internet.defer import Deferred

    from cartnet.replication.replica.replica import Replica
    from cartnet.shop.machines.commands import Command
    from cartnet.verification.simulator.checks.truth import Truth
    from cartnet.verification.workload.findings import Tally


class Requests:
    """Checks the linearizable reads and the proposals on all replicas of one group."""

    def __init__(self, truth: Truth, tally: Tally) -> None:
        self._truth = truth
        self._tally = tally
        self._proposed: Counter[bytes] = Counter()
        self._refused: Counter[bytes] = Counter()
        self._asked = "", 0
        self._found: Incorrect | None = None

    def watch(self, replica: Replica) -> None:
        """Wrap a replica's ``read`` and ``propose`` methods with checks."""
        replica.read = self._reading(replica)  # type: ignore[method-assign]
        replica.propose = self._proposing(replica)  # type: ignore[method-assign]

    def stepped(self, replica: Replica) -> None:
        """Raise any violation found so far, and probe a leader that is behind.

        :raises GuaranteeViolation: a read returned stale data.
        """
        if self._found is not None:
            raise self._found
        raft = replica.raft
        if raft is not None and raft.leads and not replica.gate.shut:
            behind = raft.applied_index < self._truth.applied_index
            if behind and (raft.term < self._truth.led_term or not raft.may_serve):
                self._ask(replica)

    def _ask(self, replica: Replica) -> None:
        """Read from a leader that was just elected or may have been replaced.

        Customers' requests rarely arrive at exactly that moment.
        """
        asked = replica.name, self._truth.applied_index
        if asked == self._asked:
            return
        self._asked = asked
        self._tally.reached["a leader that is behind was asked"] += 1
        try:
            reading = replica.read(lambda tables: None)
        except Refused:
            return
        reading.addErrback(lambda failure: failure.trap(Refused))

    # --- R12: a read sees everything that was applied before it began ----------------

    def _reading(self, replica: Replica) -> Any:
        former = replica.read

        def read(query: Callable[[Any], Any], *, stale: bool = False) -> Deferred[Any]:
            if stale:
                return former(query, stale=True)
            # A write is acknowledged only after some replica has applied it.
            least = self._truth.applied_index

            def looked_at(tables: Any) -> Any:
                self._look(replica, tables, least)
                return query(tables)

            return former(looked_at)

        return read

    def _look(self, replica: Replica, tables: Any, least: int) -> None:
        # Compare by name, because an old release has its own class.
        if type(tables).__name__ == Memory.__name__:
            assert replica.raft is not None
            applied = replica.raft.applied_index
            self._tally.reached["a read looked at memory"] += 1
        else:
            # Release 0.1.0 passes the cursor itself to a query.
            cursor = getattr(tables, "cursor", tables).connection.plain_cursor()
            (applied,) = cursor.execute(
                "SELECT applied_index FROM hard_state"
            ).fetchone()
        try:
            self._tally.require(
                "R12 a read sees all that was applied when it was asked for",
                applied >= least,
                replica.name,
                " reads after ",
                applied,
                " what was applied through ",
                least,
            )
        except Incorrect as incorrect:
            # Raise it later: the replica would treat it as an error of the query.
            self._found = self._found or incorrect

    # --- S10: a rejected proposal is never committed ---------------------------------

    def _proposing(self, replica: Replica) -> Any:
        former = replica.propose

        def propose(command: Command) -> Deferred[Any]:
            answered = former(command)
            proposal = msgspec.json.encode(command)
            self._proposed[proposal] += 1

            def failed(reason: Failure) -> Failure:
                refused = reason.value
                if isinstance(refused, Refused) and refused.code not in OUTCOME_UNKNOWN:
                    self._refused[proposal] += 1
                return reason

            return answered.addErrback(failed)

        return propose

    def check_refused(self) -> None:
        """Check that no proposal reported as not executed is in the committed log."""
        committed: Counter[bytes] = Counter()
        for _, payload in self._truth.committed.values():
            if payload.startswith(b"["):
                committed[bytes(msgspec.json.decode(payload, type=_Stamped)[1])] += 1
        for proposal, refused in self._refused.items():
            self._tally.require(
                "S10 what was refused is not in the log",
                committed[proposal] <= self._proposed[proposal] - refused,
                proposal,
                " was proposed ",
                self._proposed[proposal],
                " times, refused ",
                refused,
                " times, and committed ",
                committed[proposal],
                " times",
            )


_Stamped = tuple[int, msgspec.Raw]
