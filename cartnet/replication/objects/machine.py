"""The replicated state machine: commands in, answers out, tables in between.

A machine is a function of its objects and the command: no clock, no randomness, no
float, every search whose order matters ordered. What depends on state is decided before
the first write and returned; an :meth:`Machine.apply` that raises has met a broken
belief, and stops the replica.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Protocol, assert_never

from cartnet.replication.objects.group import group_id
from cartnet.shop.accounts.directory import Directory
from cartnet.shop.machines.inventory import InventoryMachine
from cartnet.shop.machines.results import Answer, Refusal
from cartnet.shop.machines.shard import Shard

if TYPE_CHECKING:
    import msgspec

    from cartnet.replication.cluster.topology import Kind
    from cartnet.replication.objects.tables import Tables

__all__ = ["Answer", "Machine", "Refusal", "group_id", "machine_for"]


class Machine(Protocol):
    """What storage applies committed entries to."""

    @property
    def kinds(self) -> tuple[Any, ...]:
        """The kinds of objects that it keeps."""

    def apply(self, tables: Tables, index: int, payload: msgspec.Raw | bytes) -> Answer:
        """Apply the command of the log entry at ``index``.

        ``payload`` is the JSON of a :class:`~cartnet.shop.machines.commands.Stamped`.
        Indexes grow from call to call; that none is applied twice is the caller's part.
        """


def machine_for(kind: Kind) -> Machine:
    """Return the machine that a kind of group replicates."""
    match kind:
        case "balancer":
            return Directory()
        case "shard":
            return Shard()
        case "inventory":
            return InventoryMachine()
        case _:
            assert_never(kind)
