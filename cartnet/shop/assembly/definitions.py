"""The registry of all calls, collected from the features.

The line protocol, HTTP, OpenAPI, WebSockets, the router and the tables in the
documentation all use these definitions.
"""

from typing import Any, Final, get_args

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.call_table import CallTable
from cartnet.shop.api.annotations import Omittable, annotated_fields
from cartnet.shop.api.call import AnyCall
from cartnet.shop.api.calls import LIST_KNOWN_GROUPS
from cartnet.shop.assembly.feature import Topic
from cartnet.shop.assembly.features import FEATURES

PUBLIC_CALLS: Final = {
    topic: {
        call.name: call
        for feature in FEATURES
        for call in feature.calls
        if feature.topic == topic and call.access != "replica"
    }
    for topic in get_args(Topic)
}
"""The calls that clients may make, by topic and name."""

INTERNAL: Final = {
    call.name: call
    for feature in FEATURES
    for call in feature.calls
    if call.access == "replica"
}
"""The calls that only the cluster's own processes may make."""

CALLS: Final[dict[str, AnyCall]] = {
    name: call
    for calls in (*PUBLIC_CALLS.values(), INTERNAL)
    for name, call in calls.items()
}
"""The calls of the line protocol (one JSON request per line, over TCP)."""

assert len(CALLS) == sum(len(each.calls) for each in FEATURES), "two calls share a name"

ROUTED: Final = {
    name: call
    for name, call in CALLS.items()
    if call.access != "replica" and call.group != "any"
}
"""The calls that a balancer or web server routes."""

_OMITTABLE: Final = {
    name: annotated_fields(call.arguments, Omittable) for name, call in CALLS.items()
}


def decode_arguments(call: str, raw: msgspec.Raw, *, trusted: bool) -> Arguments:
    """Decode and validate a call's arguments.

    :param trusted: Whether the caller has proved that it knows the cluster secret.
    :raises ApiError: ``bad_request`` with a message that explains the invalid argument,
        or ``forbidden`` if an untrusted caller makes an internal call.
    """
    found = CALLS.get(call)
    if found is None:
        raise ApiError("bad_request", f"there is no call {quote_value(call)}")
    if found.access == "replica" and not trusted:
        raise ApiError("forbidden", f"{call} is internal to the cluster")
    args: Arguments = found.decode(bytes(raw), trusted=trusted)
    return args


def downgrade_arguments(version: int, call: str, args: Any) -> Any:
    """Adapt a request's arguments to a peer at an older format ``version``.

    Drop any omittable or unused argument that the peer lacks.
    """
    annotations = _OMITTABLE.get(call, {})
    newer = [
        name for name, annotation in annotations.items() if annotation.since > version
    ]
    if newer and isinstance(args, dict):
        args = {name: value for name, value in args.items() if name not in newer}
    if call in CALLS and CALLS[call].argument_versions.newest > version:
        args = CALLS[call].argument_versions.drop_unused(args, version)
    return args


CALL_TABLE: Final = CallTable(
    reads=frozenset(name for name, call in CALLS.items() if call.is_read),
    internal=frozenset(INTERNAL),
    large=frozenset(name for name, call in CALLS.items() if call.is_large),
    at_any_format=frozenset({LIST_KNOWN_GROUPS.name}),
    decode_arguments=decode_arguments,
    downgrade_arguments=downgrade_arguments,
)
"""The shop's calls, in the form that :mod:`cartnet.replication` needs."""
