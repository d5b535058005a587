"""The port below the calls: where a group's objects are kept, whatever keeps them.

Calls make commands and queries, and know no more than this of what becomes of them.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Protocol, TypeVar

if TYPE_CHECKING:
    from twisted.internet.defer import Deferred

    from cartnet.replication.cluster.topology import Group
    from cartnet.replication.objects.machine import Answer
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.machines.commands import Command

T = TypeVar("T")


class Store(Protocol):
    """One group's objects, as this process has them.

    A command is applied whole, in one order with all others, and never lost once it is
    answered. A group may be served by several processes, of which one takes commands.
    """

    @property
    def name(self) -> str:
        """This process's part in the group, such as ``s1r0``."""

    @property
    def group(self) -> Group: ...

    @property
    def leads(self) -> bool:
        """Whether commands are taken here."""

    @property
    def leader(self) -> str | None:
        """The name of the part that takes them, as far as is known here."""

    @property
    def version(self) -> int:
        """What all parts can apply (:mod:`cartnet.base.versions`), as far as is
        known."""

    @property
    def settles(self) -> bool:
        """Whether a checkout is decided by the command that begins it."""

    def now(self) -> int:
        """What a command would be stamped with, in Unix seconds.

        Wall clocks jump; whatever is judged as a command would judge it goes by this.
        """

    def ahead(self, seconds: int) -> None:
        """Have operators see by how much these times are ahead of the clocks."""

    def propose(self, command: Command) -> Deferred[Answer]:
        """Have a command applied, stamped with :meth:`now`.

        Fires with the machine's answer once nothing can take it back. Fails with
        :class:`~cartnet.base.errors.Refused`: ``not_leader`` (details ``leader``: its
        address or null), ``overloaded``, ``too_large`` and ``unavailable`` mean not
        done; ``timeout`` means unknown.
        """

    def read(self, query: Callable[[Tables], T], *, stale: bool = False) -> Deferred[T]:
        """Run a query over the objects.

        It sees all that was answered before it was asked; a ``stale`` one what this
        part has by now, at once. Fails with :class:`~cartnet.base.errors.Refused`:
        ``not_leader``, ``unavailable`` or ``overloaded``.
        """
