"""The interface of a replicated state machine.

A state machine must be deterministic: it uses no clock, randomness or floating point,
and sorts every query whose order matters. It validates a command before its first write
and returns a rejection as a value. An exception from :meth:`Machine.apply` means that
an invariant is broken, and stops the replica.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Protocol

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.group import group_id
from cartnet.shop.machines.results import CommandResult

if TYPE_CHECKING:
    import msgspec

    from cartnet.replication.objects.tables import Tables

__all__ = ["CommandRejected", "CommandResult", "Machine", "group_id"]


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
