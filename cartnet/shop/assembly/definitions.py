"""The registry of all calls, assembled from each feature's ``calls.py``.

The line protocol, HTTP, OpenAPI, WebSockets, the router and the tables in the
documentation all use these definitions.
"""

from __future__ import annotations

from typing import Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.replication.rpc.arguments import (
    AddReplica,
    Arguments,
    Cancel,
    ReadCopy,
    RemoveReplica,
    RequireVersion,
    Supervise,
    TakeCopy,
)
from cartnet.replication.rpc.call_table import CallTable
from cartnet.shop.accounts import calls as accounts
from cartnet.shop.addresses import calls as addresses
from cartnet.shop.api.arguments import NoArguments, downgrade_arguments
from cartnet.shop.api.call import Call, Via, by_name
from cartnet.shop.api.responses import OwnStatus
from cartnet.shop.assembly.shop_info import ShopInfo
from cartnet.shop.carts import calls as carts
from cartnet.shop.catalogue import calls as catalogue
from cartnet.shop.checkout import calls as checkout
from cartnet.shop.discounts import calls as discounts
from cartnet.shop.notifications import calls as notifications
from cartnet.shop.orders import calls as orders
from cartnet.shop.overview import calls as overview
from cartnet.shop.pages import calls as pages
from cartnet.shop.payments import calls as payments
from cartnet.shop.pictures import calls as pictures
from cartnet.shop.pricing import calls as pricing
from cartnet.shop.refunds import calls as refunds
from cartnet.shop.search import calls as search
from cartnet.shop.settings import calls as settings
from cartnet.shop.shards import calls as shards

_GENERAL: Final = by_name(
    Call(
        "get_shop",
        NoArguments,
        "anyone",
        "Get the shop's name and public settings. `mail` is whether it mails password"
        " reset links",
        ShopInfo,
        http="GET /shop",
    ),
    Call(
        "cancel",
        Cancel,
        "anyone",
        "End the subscription with this `id`. No further events are sent for it",
        errors=("not_found",),
    ),
    Call("ping", NoArguments, "anyone", "Do nothing"),
    Call(
        "status",
        NoArguments,
        "anyone",
        "Get the replica's status. Only replica ports serve it",
        OwnStatus,
    ),
    Call(
        "heartbeat",
        NoArguments,
        "anyone",
        "Get the replica's name, term, role and leader. Only replica ports serve it",
        OwnStatus,
    ),
)

_CLUSTER: Final = by_name(
    Call("get_origin", NoArguments, "replica", is_read=True),
    Call("list_known_groups", NoArguments, "replica", is_read=True),
    Call("get_versions", NoArguments, "replica", is_read=True),
    Call("require_version", RequireVersion, "replica"),
    Call("supervise", Supervise, "replica"),
    Call("members", NoArguments, "replica", is_read=True),
    Call("add_replica", AddReplica, "replica"),
    Call("remove_replica", RemoveReplica, "replica"),
    Call("take_copy", TakeCopy, "replica"),
    Call("read_copy", ReadCopy, "replica"),
)

# The public calls, grouped like the tables in docs/protocol.md.
SHOPPING: Final = (
    carts.CALLS | pricing.CALLS | checkout.CALLS | addresses.CALLS | _GENERAL
)
ACCOUNTS: Final = accounts.CALLS
CATALOGUE: Final = catalogue.CALLS | search.CALLS
ORDERS: Final = (
    orders.CALLS | payments.CALLS | refunds.CALLS | overview.CALLS | notifications.CALLS
)
SETTINGS: Final = settings.CALLS | discounts.CALLS | pages.CALLS

INTERNAL: Final = (
    accounts.INTERNAL_CALLS
    | catalogue.INTERNAL_CALLS
    | carts.INTERNAL_CALLS
    | checkout.INTERNAL_CALLS
    | orders.INTERNAL_CALLS
    | overview.INTERNAL_CALLS
    | payments.INTERNAL_CALLS
    | pictures.INTERNAL_CALLS
    | pricing.INTERNAL_CALLS
    | refunds.INTERNAL_CALLS
    | settings.INTERNAL_CALLS
    | shards.INTERNAL_CALLS
    | _CLUSTER
)
"""The calls that only the cluster's own processes may make."""

CALLS: Final = SHOPPING | ACCOUNTS | CATALOGUE | ORDERS | SETTINGS | INTERNAL
"""The calls of the line protocol (one JSON request per line, over TCP)."""

STAFF_WRITES: Final = frozenset(
    name
    for name, call in CALLS.items()
    if call.access in ("staff", "operator") and call.command is not None
)


def writes_via(via: Via) -> list[str]:
    """Return the calls with the route ``via`` that map directly to a log command."""
    return [name for name, call in CALLS.items() if call.via == via and call.command]


def decode_arguments(call: str, raw: msgspec.Raw, *, trusted: bool) -> Arguments:
    """Decode and validate a call's arguments.

    :param trusted: Whether the caller has proved the cluster secret.
    :raises ApiError: ``bad_request`` with a message that explains the invalid argument,
        or ``forbidden`` if an untrusted caller makes an internal call.
    """
    found = CALLS.get(call)
    if found is None:
        raise ApiError("bad_request", f"there is no call {quote_value(call)}")
    if found.access == "replica" and not trusted:
        raise ApiError("forbidden", f"{call} is internal to the cluster")
    return found.decode(bytes(raw), trusted=trusted)


CALL_TABLE: Final = CallTable(
    reads=frozenset(name for name, call in CALLS.items() if call.is_read),
    internal=frozenset(
        name for name, call in CALLS.items() if call.access == "replica"
    ),
    large=frozenset(name for name, call in CALLS.items() if call.is_large),
    decode_arguments=decode_arguments,
    downgrade_arguments=downgrade_arguments,
)
"""The shop's calls, in the form that :mod:`cartnet.replication` needs."""
