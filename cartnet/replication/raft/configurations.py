"""Tracks the cluster configurations in one replica's log (Raft dissertation, 4.1)."""

from collections.abc import Iterable

from cartnet.replication.raft.messages import (
    ClusterConfiguration,
    Entry,
    decode_group_command,
)


def find_configurations(entries: Iterable[Entry]) -> list[ClusterConfiguration]:
    commands = (decode_group_command(bytes(entry.command)) for entry in entries)
    return [
        command for command in commands if isinstance(command, ClusterConfiguration)
    ]


class ConfigurationHistory:
    """A committed cluster configuration, followed by the later ones in the log.

    :ivar latest: the configuration in effect, whether or not it is committed.
    """

    def __init__(
        self, base: ClusterConfiguration, *logged: ClusterConfiguration
    ) -> None:
        self._set(base, *logged)

    def _set(self, *configurations: ClusterConfiguration) -> None:
        self._all = configurations
        self.latest = configurations[-1]

    def at(self, index: int) -> ClusterConfiguration:
        """Return the cluster configuration in effect at log index ``index``.

        ``index`` must not be lower than the last applied index.
        """
        return next(each for each in reversed(self._all) if each.index <= index)

    def append(self, *configurations: ClusterConfiguration) -> None:
        self._set(*self._all, *configurations)

    def truncate_after(self, index: int) -> None:
        """Drop the configurations after ``index``, reverting to the previous one."""
        self._set(*[each for each in self._all if each.index <= index])

    def replace(self, base: ClusterConfiguration | None) -> None:
        """Reset to a snapshot's configuration, or to the initial one if given None."""
        self._set(base or self.at(0))
