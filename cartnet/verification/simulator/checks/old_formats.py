"""Checks that a group takes no command while its format is too old to be served."""

import sys

from cartnet.base.versions import OLDEST_SERVED
from cartnet.replication.raft.messages import Upgrade, decode_group_command
from cartnet.replication.raft.raft import Raft
from cartnet.replication.replica.replica import Replica
from cartnet.replication.storage.journal import NULL_COMMAND
from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.workload.findings import Tally


class OldFormatChecker:
    """Checks the start of each log in one group, including uncommitted entries.

    No command may precede the entry that raises the group to ``OLDEST_SERVED``. Only
    the previous release is exempt, because its leaders may found a group earlier.
    """

    def __init__(self, committed_log: CommittedLog, tally: Tally) -> None:
        self._committed_log = committed_log
        self._tally = tally
        self._old_release_terms: set[int] = set()

    def on_step(self, replica: Replica, raft: Raft, *, is_old_release: bool) -> None:
        """Check a replica's log after it has handled an event.

        :raises GuaranteeViolation: a command precedes that entry.
        """
        if is_old_release and raft.is_leader:
            self._old_release_terms.add(raft.term)
        log = raft.log
        first = max(log.base_index + 1, log.cached_from)
        if replica.version >= OLDEST_SERVED:
            return
        if self._committed_log.version(first) >= OLDEST_SERVED:
            return  # The entry is in a snapshot, or is no longer in memory.
        for entry in log.slice(first, log.last_index, sys.maxsize) or ():
            command = bytes(entry.command)
            decoded = decode_group_command(command)
            if isinstance(decoded, Upgrade) and decoded.upgrade >= OLDEST_SERVED:
                return
            self._tally.require(
                "S4 no command precedes the upgrade to a served format",
                decoded is not None
                or command == NULL_COMMAND
                or entry.term in self._old_release_terms,
                *(replica.name, " has ", command, " at ", entry.index),
            )
