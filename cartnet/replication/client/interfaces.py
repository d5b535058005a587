"""Client interfaces for calling a group, either on its replicas or in-process."""

from collections.abc import Awaitable, Callable
from typing import Any, Protocol

import msgspec
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.replication.client.watch import Arguments
from cartnet.replication.cluster.topology import Group


class WatchHandle(Protocol):
    """A running subscription to a feed."""

    def stop(self) -> None: ...

    def fail_over(self) -> None:
        """Resubscribe at another member, if there is one."""


class Client(Protocol):
    """The interface of :class:`cartnet.replication.client.group.GroupClient`."""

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

    async def call_any_member(
        self, call: str, args: Arguments, *, deadline: float
    ) -> msgspec.Raw: ...

    async def call_members(
        self, call: str, *, timeout: float
    ) -> list[msgspec.Raw | ApiError]: ...

    def watch(
        self,
        call: str,
        resume: Callable[[], Arguments],
        on_event: Callable[[msgspec.Raw], None],
        on_state: Callable[[bool], None] | None = None,
        *,
        session: str | None = None,
        on_end: Callable[[ApiError], None] | None = None,
    ) -> WatchHandle: ...

    def stop(self) -> None: ...


class GroupCalls(Protocol):
    """The calls that a supervisor makes to a group's leader or to single members."""

    def call(
        self, call: str, args: dict[str, Any], /, *, resend: bool
    ) -> Awaitable[msgspec.Raw]:
        """Send a call to the group's current leader."""

    async def call_member(
        self, name: str, call: str, args: dict[str, Any], /, *, timeout: float
    ) -> msgspec.Raw:
        """Send a call to one member, whatever its role. ``timeout`` is in seconds.

        :raises ApiError: ``unavailable`` if the member cannot be reached, or
            ``timeout`` if it does not reply.
        """

    def stop(self) -> None:
        """Close the connections. No calls may follow."""
