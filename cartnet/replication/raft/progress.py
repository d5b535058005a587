"""The leader's replication state and flow control for one follower."""

from collections import deque
from collections.abc import Sequence
from typing import Final, Literal

from cartnet.base.limits import WINDOW_BYTES_MAX, WINDOW_ENTRIES_MAX
from cartnet.replication.raft.log import entries_size
from cartnet.replication.raft.messages import Entry
from cartnet.replication.raft.silence import Silence

WINDOW_MESSAGES_MAX: Final = 64
"""The most unacknowledged AppendEntries messages to one follower."""


SNAPSHOT_ELECTION_TIMEOUTS: Final = 20
"""The time, in election timeouts, allowed for sending or installing a snapshot part."""


Mode = Literal["probing", "streaming", "snapshot"]
"""The replication mode, like etcd's ``StateProbe``, ``StateReplicate`` and
``StateSnapshot``.

Probing sends one append at a time to find where the logs match. Streaming pipelines
appends without waiting for acknowledgements (Raft dissertation, 10.2.1). Snapshot mode
is for a follower that needs compacted entries (Raft dissertation, 5.2).
"""


class Progress:
    """A follower's progress, as seen by the leader.

    :ivar match_index: the highest index known to match and to be synced on the
        follower.
    :ivar next_index: the next index to send.
    :ivar silence: the time since the follower's last message.
    :ivar commit_sent: the highest commit index sent to the follower.
    :ivar acked_round: the highest heartbeat round that the follower has acknowledged.
    :ivar reachable_peers: the peers that the follower reports being connected to.
    :ivar fetching: whether entries are being read from disk for the follower.
    :ivar ticks_deferred: the ticks for which the leader may still hold back new
        entries, so as to send this follower fewer, larger batches.
    """

    def __init__(self, next_index: int) -> None:
        self.match_index = 0
        self.next_index = next_index
        self.mode: Mode = "probing"
        self.silence = Silence()
        self.commit_sent = 0
        self.acked_round = 0
        self.reachable_peers: frozenset[str] = frozenset()
        self.fetching = False
        self.ticks_deferred = 0
        self._probe_sent = False
        self._ticks_unacked = 0
        self._window: deque[tuple[int, int, int]] = deque()
        self._window_entries = 0
        self._window_bytes = 0

    @property
    def streaming(self) -> bool:
        return self.mode == "streaming"

    @property
    def may_send(self) -> bool:
        """Whether flow control allows another append now."""
        if self.fetching or self.mode == "snapshot":
            return False
        if self.mode == "probing":
            return not self._probe_sent
        return (
            len(self._window) < WINDOW_MESSAGES_MAX
            and self._window_entries < WINDOW_ENTRIES_MAX
            and self._window_bytes < WINDOW_BYTES_MAX
        )

    def on_sent(self, entries: Sequence[Entry]) -> None:
        """Record that an append with ``entries`` was sent."""
        if self.mode == "probing":
            self._probe_sent = True
            self._ticks_unacked = 0
            return
        if not entries:
            return
        if not self._window:
            self._ticks_unacked = 0
        size_bytes = entries_size(entries)
        self._window.append((entries[-1].index, len(entries), size_bytes))
        self._window_entries += len(entries)
        self._window_bytes += size_bytes
        self.next_index = entries[-1].index + 1

    def on_acknowledged(self, match_index: int) -> bool:
        """Record an acknowledgement, and return whether the match index advanced."""
        while self._window and self._window[0][0] <= match_index:
            _, entries, size_bytes = self._window.popleft()
            self._window_entries -= entries
            self._window_bytes -= size_bytes
        self._ticks_unacked = 0
        advanced = match_index > self.match_index
        if advanced:
            self.match_index = match_index
        if self.next_index <= self.match_index:
            self.next_index = self.match_index + 1
        if self.mode != "streaming":
            self.mode = "streaming"
            self._probe_sent = False
            self.next_index = self.match_index + 1
        return advanced

    def become_snapshot(self) -> None:
        """Pause appends until a snapshot is installed or times out."""
        self.become_probe()
        self.mode = "snapshot"
        self._ticks_unacked = 0

    def on_snapshot_progress(self) -> None:
        """Reset the snapshot timeout, because the follower has stored a part."""
        self._ticks_unacked = 0

    def has_lost_entry(self, rejected_index: int) -> bool:
        """Return whether the follower rejected an index that it had acknowledged."""
        return (
            self.mode == "probing"
            and 0 < rejected_index == self.match_index == self.next_index - 1
        )

    def on_rejected(self, rejected_index: int, next_index: int) -> None:
        """Probe at ``next_index`` after a rejection, unless the rejection is stale."""
        if rejected_index <= self.match_index or self.mode == "snapshot":
            return
        if self.mode == "probing" and rejected_index != self.next_index - 1:
            return
        self.become_probe(min(next_index, rejected_index))

    def become_probe(self, next_index: int | None = None) -> None:
        """Forget the appends in flight, and start probing at ``next_index``.

        By default a probe in progress keeps its position, so that a new leader does not
        resend its whole log. Otherwise probing starts after the match index.
        """
        if next_index is None and self.mode == "probing":
            next_index = self.next_index
        self.mode = "probing"
        self.next_index = max(next_index or 0, self.match_index + 1)
        self.fetching = False
        self.ticks_deferred = 0
        self._probe_sent = False
        self._window.clear()
        self._window_entries = self._window_bytes = 0

    def tick(self, ticks_unacked_max: int) -> None:
        """Advance the timers, and probe again if an acknowledgement is overdue."""
        self.silence.tick()
        if self.ticks_deferred:
            self.ticks_deferred -= 1
        factor = 1
        if self.mode == "snapshot":
            factor = SNAPSHOT_ELECTION_TIMEOUTS
        elif not (self._window or self._probe_sent):
            return
        self._ticks_unacked += 1
        if self._ticks_unacked >= factor * ticks_unacked_max:
            self.become_probe()
            self._ticks_unacked = 0
