"""The interface of a replicated state machine.

A state machine must be deterministic: it uses no clock, randomness or floating point,
and sorts every query whose order matters. It validates a command before its first write
and returns a rejection as a value. An exception from :meth:`Machine.apply` means that
an invariant is broken, and stops the replica.
"""

from collections.abc import Callable
from typing import Any, Protocol

import msgspec

from cartnet.base.dbapi import Cursor
from cartnet.replication.objects.tables import Tables

type CommandResult = msgspec.Struct
"""The result of a command: a ``CommandRejected``, or a struct of the application."""

type ReadAhead = Callable[[Tables], bool]
"""Loads one batch of objects into the cache, and returns whether more remain."""


class Machine(Protocol):
    """A state machine, to which storage applies committed entries."""

    @property
    def kinds(self) -> tuple[Any, ...]:
        """The struct types that this state machine stores."""

    def apply(
        self, tables: Tables, index: int, payload: msgspec.Raw | bytes
    ) -> CommandResult:
        """Apply the command of the log entry at ``index``.

        ``payload`` is the JSON of a
        :class:`~cartnet.replication.objects.commands.TimestampedCommand`. The caller
        must pass increasing indexes and apply each entry only once.
        """

    def plan_read_ahead(self, cursor: Cursor) -> ReadAhead | None:
        """Return a function that warms the cache after a start, or None for no work."""
