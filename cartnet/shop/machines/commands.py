"""Base classes for the commands in the replicated logs.

Each feature defines its own commands in its ``commands.py``. The leader validates a
call's arguments before it builds a command, and puts every time, id, hash and random
choice into the command, so that applying it is deterministic. Every command also
declares its ``locks``; see :mod:`cartnet.shop.machines.locks`.

In all commands, prices and totals are integers in minor units (cents). ``session`` is
the SHA-256 of a session token, in hex. ``key`` is the caller's idempotency key, or
null.
"""

from typing import Annotated, Any, ClassVar, override

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since
from cartnet.shop.machines.callers import CallerId, CallerKind


class _AttributedCommand(Command, frozen=True, kw_only=True):
    """Adds the kind of the caller that a subclass's field ``by`` names."""

    by_kind: Annotated[CallerKind | None, Since(versions.V10)] = None

    @property
    def caller(self) -> CallerId:
        """The staff member, API token or app on whose behalf the command is made."""
        return CallerId(getattr(self, "by", None) or "", self.by_kind)


class KeyedCommand(_AttributedCommand, frozen=True):
    """A command that is executed at most once per idempotency key (guarantee S6).

    Its fields are ``session`` and ``key``, followed by the call's arguments.

    :cvar call: The name of the API call that creates this command.
    :cvar key_fields: The fields that are stored with the key. Reusing the key with
        other values is a conflict. ``key_fields`` is empty if the command has no
        arguments, or is naturally idempotent and stores no key.
    """

    call: ClassVar[str]
    key_fields: ClassVar[tuple[str, ...]] = ()

    session: str | None
    key: str | None

    def key_arguments(self) -> list[Any]:
        """Return the argument values that are stored with the idempotency key."""
        return [getattr(self, name) for name in self.key_fields]


class StaffCommand(KeyedCommand, frozen=True):
    """Base class of the inventory group's commands that staff can issue.

    :ivar session: The operator's session or an API token. It is null if the command
        comes from the admin port, or if the field ``by`` names a staff member whose
        rights a balancer has checked.
    :cvar optional_key_fields: Fields added in later format versions. They are stored
        with the idempotency key only when set, so that older keys still match.
    """

    optional_key_fields: ClassVar[tuple[str, ...]] = ()

    @override
    def key_arguments(self) -> list[Any]:
        given = {name: getattr(self, name) for name in self.optional_key_fields}
        more = {name: value for name, value in given.items() if value is not None}
        return [*super().key_arguments(), more] if more else super().key_arguments()
