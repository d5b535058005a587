"""Detects diverged replicas by comparing digests (hashes) of their state.

Replicas that have applied the same log entries must have the same state (guarantee S4).
"""

from collections import OrderedDict
from collections.abc import Iterable
from typing import Final

from cartnet.replication.raft.messages import Dispute
from cartnet.replication.raft.quorum import majority

DIGESTS_COMPARED_MAX: Final = 64
"""The number of log indexes for which a replica remembers digests to compare."""


class DigestTracker:
    """The digests (hashes) of each voter's state, by log index, as far as known.

    :ivar last_index: the latest index for which this replica has a digest, or 0.
    :ivar dispute: a digest mismatch in which no digest has a majority, as found or
        announced by the leader.
    """

    def __init__(self, name: str, voters: tuple[str, ...]) -> None:
        self.last_index = 0
        self.dispute: Dispute | None = None
        self._agreed_index = 0
        self._unresolved_index = 0
        self._unresolved_ticks = 0
        self._name = name
        self._voters = voters
        self._known: OrderedDict[int, dict[str, str]] = OrderedDict()

    def set_voters(self, voters: tuple[str, ...]) -> None:
        """Set the voters, and forget the digests of those that were removed."""
        for former in self._voters:
            if former not in (self._name, *voters):
                self.forget(former)
        self._voters = voters

    def record_own(self, index: int, digest: str) -> None:
        """Record the digest of this replica's state at log index ``index``."""
        self.last_index = max(self.last_index, index)
        self._store(index, self._name, digest)
        self._decide(index)

    def own(self, index: int) -> str | None:
        """Return this replica's state digest at log index ``index``, if known."""
        return self._known.get(index, {}).get(self._name)

    def record_peer(self, index: int, voter: str, digest: str) -> str | None:
        """Record a voter's state digest, and return the majority's digest, if any."""
        self._store(index, voter, digest)
        return self._decide(index)

    def _decide(self, index: int) -> str | None:
        known = self._known.get(index, {})
        values = [known[voter] for voter in self._voters if voter in known]
        for value in values:
            if values.count(value) >= majority(len(self._voters)):
                self._on_agreement(index)
                return value
        if len(set(values)) > 1 and index > self._agreed_index:
            self._unresolved_index = max(self._unresolved_index, index)
        return None

    @property
    def in_doubt(self) -> bool:
        """Whether the replicas' state digests differ, with no majority for any one."""
        return self._unresolved_index > 0 or self.dispute is not None

    def tick(self, awaited: Iterable[str], timeout_ticks: int) -> None:
        """On the leader, set :attr:`dispute` if a digest mismatch stays unresolved.

        :param awaited: the voters that may still report a digest.
        :param timeout_ticks: how long to wait for those voters.
        """
        if not self._unresolved_index:
            return
        known = self._known.get(self._unresolved_index, {})
        if len(set(known.values())) < 2:  # A disagreeing voter's storage was replaced.
            self._unresolved_index = self._unresolved_ticks = 0
            return
        self._unresolved_ticks += 1
        if self._unresolved_ticks < timeout_ticks and not (
            known.keys() >= {self._name, *awaited}
        ):
            return
        # A new term compares the digests at a new log index. Keep the old dispute until
        # every voter in it has reported a digest for the new index.
        if self.dispute is None or known.keys() >= self.dispute.digests.keys():
            self.dispute = Dispute(self._unresolved_index, dict(known))

    def _on_agreement(self, index: int) -> None:
        self._agreed_index = max(self._agreed_index, index)
        if index >= self._unresolved_index:
            self._unresolved_index = self._unresolved_ticks = 0
        if self.dispute is not None and index >= self.dispute.index:
            self.dispute = None

    def differing(self, index: int, digest: str) -> list[str]:
        """Return the voters whose known digest at log ``index`` is not ``digest``."""
        known = self._known.get(index, {})
        return sorted(voter for voter in known if known[voter] != digest)

    def forget(self, voter: str) -> None:
        """Forget the state digests that a voter has reported.

        Call this once its mismatch has been handled, or it has lost its database.
        """
        for known in self._known.values():
            known.pop(voter, None)

    def _store(self, index: int, voter: str, digest: str) -> None:
        self._known.setdefault(index, {})[voter] = digest
        while len(self._known) > DIGESTS_COMPARED_MAX:
            self._known.popitem(last=False)
