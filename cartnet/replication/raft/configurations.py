"""Tracks the cluster configurations in one replica's log (4.1)."""

from __future__ import annotations

from collections.abc import Iterable

from cartnet.replication.raft.messages import Entry, Roster, group_command


def rosters_in(entries: Iterable[Entry]) -> list[Roster]:
    """Return the cluster configurations among ``entries``."""
    commands = (group_command(bytes(entry.command)) for entry in entries)
    return [command for command in commands if isinstance(command, Roster)]


class Rosters:
    """A committed cluster configuration, followed by the later ones in the log.

    :ivar latest: the configuration in effect, whether or not it is committed.
    """

    def __init__(self, base: Roster, *logged: Roster) -> None:
        self._keep(base, *logged)

    def _keep(self, *rosters: Roster) -> None:
        self._all = rosters
        self.latest = rosters[-1]

    def at(self, index: int) -> Roster:
        """Return the configuration at ``index``, which must be the applied one or
        later.
        """
        return next(each for each in reversed(self._all) if each.index <= index)

    def append(self, *rosters: Roster) -> None:
        self._keep(*self._all, *rosters)

    def truncate_after(self, index: int) -> None:
        """Drop the configurations after ``index``, reverting to the previous one."""
        self._keep(*[each for each in self._all if each.index <= index])

    def replace(self, base: Roster | None) -> None:
        """Reset to a snapshot's configuration, or to the bootstrap one for None."""
        self._keep(base or self.at(0))
