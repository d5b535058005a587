"""The table in which an application describes its calls to replicas and clients."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Protocol

import msgspec

from cartnet.replication.rpc.arguments import Arguments


class ArgumentDecoder(Protocol):
    def __call__(self, call: str, raw: msgspec.Raw, *, trusted: bool) -> Arguments:
        """Decode and validate a call's arguments, or raise ``ApiError``.

        :param trusted: whether the caller has proved that it knows the cluster secret.
        """


@dataclass(frozen=True)
class CallTable:
    """The calls that an application serves, including a replica's built-in ones.

    :ivar reads: the calls that change nothing, and may therefore be sent with ``stale``
        set, for any replica to answer.
    :ivar internal: the calls that only the cluster's own processes may make.
    :ivar large: the calls whose reply may approach the protocol's maximum line size.
    :ivar at_any_format: the calls that a replica answers even while its tables have a
        format that is too old to be served.
    :ivar downgrade_arguments: takes a peer's format version, a call's name and its
        arguments, and omits the optional ones that this version does not know.
    """

    reads: frozenset[str]
    internal: frozenset[str]
    large: frozenset[str]
    at_any_format: frozenset[str]
    decode_arguments: ArgumentDecoder
    downgrade_arguments: Callable[[int, str, Any], Any]
