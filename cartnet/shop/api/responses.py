"""API responses that belong to no single feature."""

import msgspec


class Done(msgspec.Struct):
    """A human-readable description of what an admin command did."""

    done: str


class ShopId(msgspec.Struct):
    """The shop's id, which is null until the shop has started for the first time."""

    id: str | None


class LogTail(msgspec.Struct):
    """The last lines of a replica's log file."""

    lines: tuple[str, ...]


class KnownGroups(msgspec.Struct, frozen=True):
    """The response to ``list_known_groups``.

    :ivar groups: The other groups that have had data, as this replica's tables show.
    """

    replica: str
    groups: list[str]


class InventoryVersions(msgspec.Struct):
    """The inventory group's format versions.

    :ivar version: The format version at which the shop was created, or 0 if that was
        below 7.
    :ivar minimum: The format version that every process must support, or 0.
    """

    version: int = 0
    current: int = 0
    minimum: int = 0
