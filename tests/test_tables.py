"""Checks the documentation's generated tables of calls, routes and admin commands.

Run with ``CARTNET_REWRITE=1`` to regenerate them.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Any, Final, get_args, get_origin

from msgspec import Struct
from msgspec.structs import FieldInfo, fields

from cartnet.base.resources import resource
from cartnet.replication.replica.status import Heartbeat, Status
from cartnet.replication.rpc.field_types import LogLines
from cartnet.shop.addresses.calls import AddressArgs
from cartnet.shop.api import field_types
from cartnet.shop.api.admin_commands import ADMIN_COMMANDS, REPLICA_CONTROLS
from cartnet.shop.api.arguments import describe_type
from cartnet.shop.api.call import Call
from cartnet.shop.api.marks import Logged
from cartnet.shop.assembly import definitions
from cartnet.shop.carts.results import PricedCart
from cartnet.shop.catalogue.calls import SharedChangeArgs, StagedItemArgs
from cartnet.shop.catalogue.results import DescribedItem, ImportStatus, Item
from cartnet.shop.discounts.results import Discount
from cartnet.shop.documents.results import Document
from cartnet.shop.notifications.results import ReceiverState, UndeliveredMail
from cartnet.shop.orders.results import Order
from cartnet.shop.pricing.results import Quote
from cartnet.shop.sales.results import ListedSale
from cartnet.shop.settings.model import (
    PaymentMethod,
    Settings,
    ShippingMethod,
    ShippingMethodArgs,
)
from cartnet.shop.webhooks.results import Webhook
from cartnet.shop.withdrawals.results import Withdrawal
from cartnet.web.definitions import CONSOLE_CALLS
from cartnet.web.http.routes import ROUTES, HttpRoute
from cartnet.web.report import ClusterReport, EventKind

DOCS: Final = Path(__file__).resolve().parent.parent / "docs"

EXPLAINED: Final = {
    PricedCart: "cart",
    Order: "order",
    DescribedItem: "described item",
    Item: "item",
    Status: "[state](#a-replicas-state)",
    Heartbeat: "[state](#a-replicas-state)",
    ClusterReport: "the cluster",
    Settings: "settings",
    SharedChangeArgs: "change",
    StagedItemArgs: "change",
}
"""Types that the text in or around the tables explains, and their names there."""

SHARED: Final = {
    AddressArgs: "address",
    ShippingMethod: "shipping method",
    PaymentMethod: "payment method",
    ImportStatus: "import status",
    Withdrawal: "withdrawal",
    Discount: "discount",
    ReceiverState: "receiver",
    UndeliveredMail: "mail",
    Quote: "quote",
    Document: "document",
    Webhook: "webhook",
    ListedSale: "sale",
}
"""Types that several calls use, whose fields are listed once in a table of types."""

NAMES: Final = EXPLAINED | SHARED | {ShippingMethodArgs: SHARED[ShippingMethod]}

SPELT_OUT: Final = (
    field_types.OrdersLimit,
    LogLines,
    field_types.ControlCommand,
)
"""Field types to describe in place, because the table of limits omits them."""


def quoted(names: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in names)


def shape(form: Any) -> str:
    """Summarise the fields of a struct or list type. Return "" for a scalar type."""
    if isinstance(form, type) and issubclass(form, Struct):
        for kind, word in NAMES.items():
            if issubclass(form, kind):
                return word
        return "{" + ", ".join(form.__struct_encode_fields__) + "}"
    inner = next(filter(None, map(shape, get_args(form))), "")
    return f"[{inner}]" if inner and get_origin(form) in (list, tuple) else inner


def named(field: FieldInfo) -> str:
    inner = shape(field.type)
    return f"`{field.encode_name}: {inner}`" if inner else f"`{field.encode_name}`"


def argument(field: FieldInfo) -> str:
    is_spelt_out = field.type in (*SPELT_OUT, *(Logged[each] for each in SPELT_OUT))
    notes = [describe_type(field.type)] if is_spelt_out else []
    if not field.required and field.default:
        notes.append(f"default {str(field.default).lower()}")
    noted = f" ({'; '.join(notes)})" if notes else ""
    return named(field) + ("" if field.required else "?") + noted


def ok(response: type[Struct] | None) -> str:
    if response is None:
        return "`{}`"
    return shape(response) if issubclass(response, tuple(NAMES)) else listed(response)


def listed(form: type[Struct]) -> str:
    return ", ".join(named(each) for each in fields(form) if each.name != "stale")


def who(call: Call) -> str:
    if call.right is None:
        return call.access
    right = f"`{call.right}`"
    return right if call.access == "staff" else f"{call.access}; {right}"


def call_row(call: Call) -> list[str]:
    taken = (
        each for each in fields(call.arguments) if each.name not in call.trusted_fields
    )
    args, errors = ", ".join(map(argument, taken)), quoted(call.errors)
    return [
        f"`{call.name}`",
        args,
        ok(call.response),
        call.description,
        who(call),
        errors,
    ]


def route_row(route: HttpRoute) -> list[str]:
    status = "" if route.status == 200 else f" ({route.status})"
    where = f"`{route.method} {route.path}`{status}"
    return [where, f"`{route.call.name}`"]


def compare(page: str, head: str, *tables: Iterable[list[str]]) -> None:
    """Check or rewrite the page's tables that have the header ``head``, in order."""
    path = DOCS / page
    text = path.read_text("utf-8")
    generated, *between = re.split(rf"(?m)(?<=^{re.escape(head)}\n)(?:\|.*\n)+", text)
    for rows, after in zip(tables, between, strict=True):
        generated += re.sub(r"[^|]+", "---", head) + "\n"
        for row in rows:
            cells = " | ".join(cell.replace("|", r"\|") for cell in row)
            generated += f"| {cells} |\n".replace("  ", " ")
        generated += after
    if os.environ.get("CARTNET_REWRITE") == "1":
        path.write_text(generated, "utf-8")
    else:
        assert text == generated, "run with CARTNET_REWRITE=1 to regenerate the tables"


def test_calls() -> None:
    """``protocol.md`` lists every public call as it is defined."""
    sections = (
        definitions.PUBLIC_CALLS["shopping"],
        definitions.PUBLIC_CALLS["accounts"],
        definitions.PUBLIC_CALLS["catalogue"],
        definitions.PUBLIC_CALLS["orders"],
        definitions.PUBLIC_CALLS["settings"],
        CONSOLE_CALLS,
    )
    head = "| call | args | ok | description | access | specific errors |"
    compare("protocol.md", head, *(map(call_row, each.values()) for each in sections))
    assert definitions.CALLS.keys() <= set(definitions.INTERNAL).union(*sections)


def test_types() -> None:
    """``protocol.md`` lists the fields of the types that several calls use."""
    rows = ([name, listed(form)] for form, name in SHARED.items())
    compare("protocol.md", "| type | fields |", rows)
    assert listed(ShippingMethodArgs) == listed(ShippingMethod)


def test_settings() -> None:
    """The settings are their version and the arguments of ``change_settings``."""
    call = definitions.CALLS["change_settings"]
    arguments = set(call.arguments.__struct_encode_fields__) - set(call.trusted_fields)
    differing = arguments ^ set(Settings.__struct_encode_fields__)
    assert differing == {"version", "expected_version"}


def test_routes() -> None:
    """``api.md`` lists every route."""
    compare("api.md", "| route | call |", map(route_row, ROUTES))


def test_verbs() -> None:
    """``commands.md`` lists every admin command."""
    rows = (
        [f"`{verb.usage}`", verb.description, verb.note]
        for verb in ADMIN_COMMANDS.values()
    )
    compare("commands.md", "| command | does | note |", rows)


def test_events() -> None:
    """Every control command has a kind of event on the console's timeline."""
    events = {
        ADMIN_COMMANDS[name].event or ADMIN_COMMANDS[name].past_tense
        for name in REPLICA_CONTROLS
    }
    assert events <= set(get_args(EventKind))


def keys_in(script: str) -> list[str]:
    """Return the keys of the object literal in a JavaScript file."""
    text = (resource("web_console") / "js" / script).read_text("utf-8")
    return re.findall(r'(?m)^  "?([\w-]+)"?: \{', text)


def test_buttons() -> None:
    """The operator's page has a button for each control command, and no others."""
    assert set(keys_in("operator/cluster/verbs.js")) == {*REPLICA_CONTROLS, "transfer"}
