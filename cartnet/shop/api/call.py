"""The definition of an API call."""

from collections.abc import Callable
from dataclasses import KW_ONLY, dataclass
from typing import (
    Any,
    Literal,
    cast,
)

import msgspec

from cartnet.base import versions
from cartnet.base.errors import Code
from cartnet.replication.cluster.topology import Kind
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.tables import Tables
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.annotations import SafeToLog, annotated_fields
from cartnet.shop.api.argument_versions import ArgumentVersions
from cartnet.shop.api.decoder import ArgumentDecoder
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.sessions.users import Right

Access = Literal["anyone", "shopper", "user", "staff", "operator", "replica"]
"""The kinds of caller to which a call can be restricted.

A ``shopper`` is a customer or guest, and has a cart. ``staff`` is the shop's operator,
or any account or API token that has the right which the call requires. A ``user`` is a
shopper or staff. A ``replica`` is any process that has proved that it knows the
cluster's shared secret.
"""

Destination = Literal[
    "session", "account", "order", "shard", "inventory", "directory", "any", "router"
]
"""The Raft group that serves a call.

A balancer has a default route for the first four values in this list:

- ``session``: the group that issued the session. That is a shard for a shopper, and the
  inventory for the operator.
- ``account``: the shard of the account named by ``user``, or else as for ``session``.
- ``order``: the shard of the order named by ``order``.
- ``inventory``: the inventory group.
- ``shard``: the shards that the call's own route, or its internal caller, chooses.
- ``directory``: the balancers' group.
- ``any``: several kinds of group, or the connection itself.
- ``router``: none. The balancer or web server responds itself.
"""

AuditKind = Literal["staff", "account", "username"]
"""The way in which the audit log records a call.

- ``staff``: as an action of the staff.
- ``account``: as a customer's action on their own account, unless the request names an
  account in ``user``.
- ``username``: as the action of a customer who has no session, and whom the argument
  ``username`` names.
"""


@dataclass(frozen=True, slots=True)
class BoundCall[R]:
    """A call with its arguments, ready for :func:`cartnet.shop.api.sender.send`."""

    name: str
    args: Any
    decode_response: Callable[[msgspec.Raw | bytes], R]

    def decoded_as[V](self, view: type[V]) -> BoundCall[V]:
        """Return the same call, for a sender with its own view of the response."""
        return BoundCall(
            self.name, self.args, lambda raw: msgspec.json.decode(raw, type=view)
        )


@dataclass(eq=False)
class Call[A: Arguments, R = object, **P = ...]:
    """The definition of one call, shared by the line protocol, HTTP and WebSockets.

    A call that has a ``command`` or a ``query`` needs no handler.

    Write its type as ``Call[Arguments, Response]``. The third type parameter is the
    signature of the arguments' constructor, which mypy infers from a definition.

    :ivar struct: The struct type of its arguments; see also
        :mod:`cartnet.shop.api.annotations`.
    :ivar access: The callers who may make the call.
    :ivar description: Text for the documentation. The first sentence is the summary.
    :ivar response: The struct type of its response; None if the response is ``{}``.
    :ivar right: The right that staff need for it.
    :ivar direct: Whether clients may also send it straight to its group, whose handler
        must then check their session and rights.
    :ivar http: The HTTP method, the path and, if it is not 200, the success status. In
        a path, ``{id=order}`` stands for the argument ``order``. Other arguments go in
        the query of a GET, or else in the body.
    :ivar errors: Its error codes, in addition to those that any call can return.
    :ivar is_read: Whether it changes nothing and allows a ``stale`` response.
    :ivar is_large: Whether its response can approach the maximum line size.
    :ivar command: The command that it proposes, whose fields are filled with the
        arguments of the same names.
    :ivar query: Computes its response from the group's tables and the arguments.
    :ivar since: The format version that its group needs; by default, its command's.
    :ivar audit: How the audit log records the call, or None if it does not. The default
        for a command by staff is ``staff``.
    :ivar is_audited: Decides from a request's arguments whether ``audit`` applies to
        it. By default, it applies to every request.
    :ivar is_export: Whether it only reads, although it is audited and is not a GET.
    :ivar count_nested_keys: See :class:`~cartnet.shop.api.decoder.ArgumentDecoder`.
    """

    name: str
    struct: Callable[P, A]
    access: Access
    description: str = ""
    response: type[R] | None = None
    _: KW_ONLY
    group: Destination
    right: Right | None = None
    direct: bool = False
    http: str | None = None
    errors: tuple[Code, ...] = ()
    is_read: bool = False
    is_large: bool = False
    command: type[Command] | None = None
    query: Callable[[Tables, A], R] | None = None
    since: int = versions.FIRST
    audit: AuditKind | None = None
    is_audited: Callable[[A], bool] | None = None
    is_export: bool = False
    count_nested_keys: Callable[[A], int] | None = None

    def __post_init__(self) -> None:
        self.arguments = cast("type[A]", self.struct)
        decoder = ArgumentDecoder(self.name, self.arguments, self.count_nested_keys)
        self.decode = decoder.decode
        self.count_keys = decoder.count_keys
        self.trusted_fields = decoder.trusted_fields
        self.logged_fields = frozenset(annotated_fields(self.arguments, SafeToLog))
        self.argument_versions = ArgumentVersions(self.arguments)
        names = self.arguments.__struct_fields__
        json_names = self.arguments.__struct_encode_fields__
        self._json_names = dict(zip(names, json_names, strict=True))
        if "by" in names and self.access != "replica":
            assert "by" in self.trusted_fields, (
                f"{self.name} must annotate by as Trusted"
            )
        if self.access == "staff":
            assert self.right is not None, f"{self.name} must name a right"
        if self.query is not None:
            has_session = self.direct or self.group in ("session", "account")
            assert not has_session, (
                f"{self.name} needs a handler, because a query does not see the session"
            )
        if self.command is not None:
            assert self.since == versions.FIRST, f"{self.name} has its command's since"
            self.since = self.command.since
            self._is_keyed = issubclass(self.command, KeyedCommand)
            self._command_fields = [
                name for name in self.command.__struct_fields__ if name in names
            ]
            if self.access in ("staff", "operator"):
                self.audit = self.audit or "staff"

    def __call__(self, /, *values: P.args, **named: P.kwargs) -> BoundCall[R]:
        """Bind the call to arguments, which will be sent exactly as they are given.

        This builds no struct: validation is left to the receiver, and a value is sent
        even if it is the default.
        """
        given = dict(zip(self._json_names, values, strict=False), **named)
        args = {self._json_names.get(key, key): value for key, value in given.items()}
        return BoundCall(self.name, args, self.decode_response)

    def bind(self, args: A | None) -> BoundCall[R]:
        """Bind the call to a struct. With None, the request will have no ``args``.

        Unlike named arguments, a struct keeps its ``Omittable`` fields even when it is
        sent to an older release.
        """
        return BoundCall(self.name, args, self.decode_response)

    def decode_response(self, encoded: msgspec.Raw | bytes) -> R:
        """Decode the call's response. Return None if the call declares none."""
        if self.response is None:
            return cast("R", None)
        return msgspec.json.decode(encoded, type=self.response)

    @property
    def is_staff_write(self) -> bool:
        """True if this call changes the shop, and is for staff or their programs."""
        is_for_staff = self.right is not None or self.access == "operator"
        is_get = self.http is not None and self.http.startswith("GET ")
        is_audited_write = self.audit is not None and not (is_get or self.is_export)
        return is_for_staff and (self.command is not None or is_audited_write)

    @property
    def kinds(self) -> tuple[Kind, ...]:
        """The kinds of group that can run its ``command`` or ``query``."""
        match self.group, self.access:
            case ("inventory", _) | ("session", "operator"):
                return ("inventory",)
            case ("order" | "account" | "shard", _) | ("session", "shopper"):
                return ("shard",)
            case "session", _:
                return ("shard", "inventory")
            case "directory", _:
                return ("balancer",)
            case _:
                return ()

    def build_command(self, session: str | None, key: str | None, args: object) -> Any:
        """Build the call's command. ``session`` is the hash of the session token."""
        assert self.command is not None, f"{self.name} has no command"
        fields = {name: getattr(args, name) for name in self._command_fields}
        if self._is_keyed:
            fields["session"], fields["key"] = session, key
        return self.command(**fields)


type AnyCall = Call[Any, Any]
