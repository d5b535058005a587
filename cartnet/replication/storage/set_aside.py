"""The records from which the log entries that a recovery discarded are counted.

The recovered file stores where its log ended. A replica that the recovery fences keeps
a note on the log that it set aside. Both appear in the replicas' statuses.
"""

import msgspec

from cartnet.base.limits import ENTRIES_LOST_MAX


class Recovery(msgspec.Struct, frozen=True):
    """A recovery's epoch, and the index and term of the last entry that it kept."""

    epoch: int
    last: int
    term: int


class SetAsideLog(msgspec.Struct, frozen=True):
    """The log in a file that a fenced replica has quarantined.

    :ivar epoch: the epoch of the restore or recovery that fenced the replica.
    :ivar term_runs: ``(first index, term)`` for each of the log's latest terms.
    :ivar file: the file's name in the data folder.
    """

    epoch: int
    commit: int
    term_runs: tuple[tuple[int, int], ...]
    file: str = ""

    def count_lost(self, recovery: Recovery) -> int:
        """Return the number of committed entries that the recovered log lacks."""
        # A later leader may have replaced the end of the recovered log.
        later = [first for first, term in self.term_runs if term > recovery.term]
        first_lost = min([recovery.last + 1, *later])
        if self.commit - first_lost >= ENTRIES_LOST_MAX:
            # An earlier recovery has skipped indexes, which are not entries.
            first_lost = min(later, default=self.commit)
        return max(0, self.commit - first_lost + 1)
