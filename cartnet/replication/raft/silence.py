"""Measures a peer's silence in a process that may itself stall."""

from cartnet.replication.raft.timing import Ticks


class Silence:
    """The time since a peer's last message.

    While this process is stalled, the peer's messages wait unread. A peer in the same
    process, or on the same machine, cannot even send. So a stall alone must not cause a
    timeout (guarantee L3). But stalls must not postpone one without limit either, or a
    process that keeps stalling would never notice a dead peer (guarantee L1).

    :ivar ticks: the length of the silence, less the time that stalls have excused.
    """

    __slots__ = ("_was_excused", "ticks")

    def __init__(self) -> None:
        self.ticks = 0
        self._was_excused = False

    def reset(self) -> None:
        self.ticks = 0
        self._was_excused = False

    def tick(self) -> None:
        self.ticks += 1

    def on_loop_stall(
        self,
        missed_ticks: int,
        durations: Ticks,
        timeout_ticks: int,
        extra_grace: int = 0,
    ) -> None:
        """Count a stall towards a timeout, but leave the peer a grace period after it.

        The stall counts only if the peer was already overdue when it began. The grace
        period is granted once for each silence, and later stalls do not count towards
        it.

        :param missed_ticks: the length of the stall.
        :param extra_grace: ticks to add to the grace period.
        """
        if self._was_excused or self.ticks >= timeout_ticks:
            return
        if self.ticks >= durations.grace:
            self.ticks += missed_ticks
        grace_begins = max(0, timeout_ticks - durations.grace - extra_grace)
        if self.ticks > grace_begins:
            self.ticks = grace_begins
            self._was_excused = True
