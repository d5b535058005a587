"""API responses that belong to no single feature."""

from __future__ import annotations

import msgspec


class Done(msgspec.Struct):
    """A human-readable description of what an admin command did."""

    done: str


class OwnStatus(msgspec.Struct):
    """A replica's status, as :mod:`cartnet.replication.replica.status` defines it."""


class ShopId(msgspec.Struct):
    """The shop's id, which is null until the shop has started for the first time."""

    id: str | None


class LogTail(msgspec.Struct):
    """The last lines of a replica's log file."""

    lines: tuple[str, ...]
