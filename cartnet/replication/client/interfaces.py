"""How calls reach a group, whoever answers them: its replicas, or this process."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any, Protocol

if TYPE_CHECKING:
    import msgspec
    from twisted.internet.defer import Deferred

    from cartnet.base.errors import Refused
    from cartnet.replication.client.watch import Arguments
    from cartnet.replication.cluster.topology import Group


class Following(Protocol):
    """A feed that is followed until it is stopped."""

    def stop(self) -> None: ...

    def leave(self) -> None:
        """Look for another source, if there is one."""


class Client(Protocol):
    """As :class:`cartnet.replication.client.group.GroupClient` has it."""

    @property
    def group(self) -> Group: ...

    def call(
        self,
        call: str,
        args: Arguments = None,
        *,
        session: str | None = None,
        key: str | None = None,
        stale: bool = False,
        resend: bool,
        deadline: float | None = None,
    ) -> Deferred[msgspec.Raw]: ...

    def watch(
        self,
        call: str,
        resume: Callable[[], Arguments],
        on_event: Callable[[msgspec.Raw], None],
        on_state: Callable[[bool], None] | None = None,
        *,
        session: str | None = None,
        on_end: Callable[[Refused], None] | None = None,
    ) -> Following: ...

    def stop(self) -> None: ...


class GroupCalls(Protocol):
    """A group as a supervisor reaches it: its leader, or each of its members."""

    def call(
        self, call: str, args: dict[str, Any], /, *, resend: bool
    ) -> Awaitable[msgspec.Raw]:
        """Ask the group's leader, wherever it is."""

    async def call_member(
        self, name: str, call: str, args: dict[str, Any], /, *, timeout: float
    ) -> msgspec.Raw:
        """Ask one member, whatever its role; ``timeout`` is in seconds.

        Refused: ``unavailable`` where it cannot be reached, ``timeout`` where it does
        not answer.
        """

    def stop(self) -> None:
        """Close its connections; nothing is asked after."""
