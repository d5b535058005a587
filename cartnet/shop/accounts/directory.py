"""The directory, which assigns each username to a shard permanently (S9).

It does not know whether an account exists: only the shard decides that. Usernames that
look alike share one entry, and therefore one shard (see
:mod:`cartnet.shop.accounts.usernames`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, assert_never

import msgspec

from cartnet.replication.objects import group
from cartnet.shop.machines.commands import (
    AssignShard,
    DirectoryCommand,
    Found,
    NoteAhead,
    Stamped,
)
from cartnet.shop.machines.results import Answer, Assigned, Nothing
from cartnet.shop.machines.state import Group, Home

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables

_DECODER = msgspec.json.Decoder(Stamped[DirectoryCommand])


def locate(tables: Tables, username: str) -> str | None:
    """Return the shard that ``username`` is assigned to, or ``None``."""
    home = tables.get(Home, username)
    return None if home is None else home.shard


def shards_in_use(tables: Tables) -> list[str]:
    """Return the names of the shards that at least one username is assigned to."""
    homes = tables.select(
        Home, "username IN (SELECT MIN(username) FROM homes GROUP BY shard)"
    )
    return sorted(home.shard for home in homes)


class Directory:
    """The state machine of the balancers' group."""

    kinds = (Group, Home)

    def apply(self, tables: Tables, index: int, payload: msgspec.Raw | bytes) -> Answer:
        """Apply one command, and return its result."""
        stamped = _DECODER.decode(payload)
        group.advance(tables, stamped.time)
        command = stamped.command
        match command:
            case NoteAhead():
                group.note_ahead(tables, command.by)
                return Nothing()
            case Found():
                group.found(tables, command.group_id)
                return Nothing()
            case AssignShard():
                return _assign(tables, command)
            case _:
                assert_never(command)


def _assign(tables: Tables, command: AssignShard) -> Assigned:
    home = locate(tables, command.username)
    if home is None:
        home = command.shard
        tables.put(Home(command.username, home))
    return Assigned(home)
