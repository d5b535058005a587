"""Who the members are, along one replica's log (4.1)."""

from __future__ import annotations

from collections.abc import Iterable

from cartnet.replication.raft.messages import Entry, Roster, group_command


def rosters_in(entries: Iterable[Entry]) -> list[Roster]:
    """Pick the rosters out of some entries."""
    commands = (group_command(bytes(entry.command)) for entry in entries)
    return [command for command in commands if isinstance(command, Roster)]


class Rosters:
    """A roster that no leader can take back, and those behind it in the log.

    :ivar latest: the one in force, committed or not.
    """

    def __init__(self, base: Roster, *logged: Roster) -> None:
        self._keep(base, *logged)

    def _keep(self, *rosters: Roster) -> None:
        self._all = rosters
        self.latest = rosters[-1]

    def at(self, index: int) -> Roster:
        """The last one through ``index``, which is at least the applied index."""
        return next(each for each in reversed(self._all) if each.index <= index)

    def append(self, *rosters: Roster) -> None:
        self._keep(*self._all, *rosters)

    def truncate_after(self, index: int) -> None:
        """Entries are dropped: the roster before them is in force again."""
        self._keep(*[each for each in self._all if each.index <= index])

    def replace(self, base: Roster | None) -> None:
        """Begin anew with an empty log; None where the group has logged no roster."""
        self._keep(base or self.at(0))
