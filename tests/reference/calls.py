"""Generates the reference's pages of calls from the calls' definitions."""

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Final, get_args

from msgspec import Struct
from msgspec.structs import FieldInfo

from cartnet.base.docstrings import describe_fields
from cartnet.base.errors import Code
from cartnet.shop.api.arguments import describe_type, struct_fields
from cartnet.shop.api.call import AnyCall
from cartnet.shop.assembly.definitions import PUBLIC_CALLS
from cartnet.shop.catalogue.calls import ChangeItemArgs
from cartnet.shop.pricing.calls import QuoteArgs
from cartnet.shop.sales.calls import PutSaleArgs
from cartnet.shop.settings.model import Settings
from cartnet.shop.staff_orders.calls import StaffOrderArgs
from cartnet.web.definitions import CONSOLE_CALLS
from cartnet.web.http.errors import STATUS_OF
from cartnet.web.http.routes import PREFIX, ROUTES
from tests.reference import format_table
from tests.reference.conflicts import list_causes
from tests.reference.example_requests import EXAMPLES

TOPICS: Final = {**PUBLIC_CALLS, "cluster": CONSOLE_CALLS}

NOTATION: Final = (
    "See [how to read an entry](README.md#how-to-read-a-calls-entry) for the notation,"
    " and for the errors that every call can return."
)

_INTRODUCTIONS: Final = {
    "shopping": """\
# Calls for carts and checkout

These calls fill a cart, price it and order it. The page also has the general calls that
describe the shop or a connection.""",
    "accounts": """\
# Calls for accounts and tokens

These calls manage sessions, accounts, staff, API tokens, app keys and customers'
personal data. A call acts on the caller's own account, unless staff name another one in
the argument `user`.""",
    "catalogue": """\
# Calls for the catalogue

These calls read, search, change and import items, and run sales. An item is a product,
or one variant of a product. [`Item`](types.md#item) explains its fields.""",
    "orders": """\
# Calls for orders

These calls find, ship, enter and refund orders, and record their payments. They also
cover invoices, pre-orders, withdrawals, reports, mail and webhooks.""",
    "settings": """\
# Calls for settings, discount codes and pages

These calls change the shop's [settings](settings.md), tax table, discount codes, pages
and redirects.""",
    "cluster": """\
# Calls for the cluster

Only the web server offers these calls, over its WebSocket and, where an entry gives a
route, over HTTP. All but `watch_cart` inspect or control the
[cluster](../operator/cluster.md).

The inventory group checks the session for each of those calls. While that group has no
leader, a web server accepts the sessions that the group has confirmed to it within the
last hour. The audit log records `control_replica`, `transfer` and rejected `get_log`
calls.""",
}

_ROUTES: Final = {route.call.name: route for route in ROUTES}

_CALLERS: Final = {
    "anyone": "anyone",
    "shopper": "a customer or a guest",
    "user": "a customer, a guest or staff",
    "staff": "staff",
    "operator": "only the account `operator`",
}

_USUAL_MEANINGS: Final = {
    "item": "The item's id (its SKU).",
    "limit": "The most results in one page.",
    "batch": "An id of your choice, which all calls of one import share.",
    "internal_note": "A note that only staff see.",
}
"""Explanations of the arguments that mean the same in every call."""

_EXPLAINED_ELSEWHERE: Final[dict[str, tuple[type[Struct], str]]] = {
    "change_settings": (Settings, "[Settings](settings.md)"),
    "checkout": (QuoteArgs, "[`quote`](#quote)"),
    "create_order": (QuoteArgs, "[`quote`](calls-shopping.md#quote)"),
    "preview_sale": (PutSaleArgs, "[`put_sale`](#put_sale)"),
    "put_item": (ChangeItemArgs, "[`change_item`](#change_item)"),
    "quote_order": (StaffOrderArgs, "[`create_order`](#create_order)"),
}
"""For some calls, a struct whose optional fields get a link instead of their texts."""


def generate_page(topic: str) -> str:
    calls = TOPICS[topic]
    entries = map(_format_call, calls.values())
    parts = _INTRODUCTIONS[topic], NOTATION, format_contents(calls), *entries
    return "\n\n".join(parts) + "\n"


def format_contents(names: Iterable[str]) -> str:
    return ", ".join(f"[`{name}`](#{name})" for name in sorted(names))


def format_entry(
    name: str, description: str, facts: dict[str, str], rows: Sequence[Sequence[str]]
) -> str:
    """Return a call's section. Each row has an argument's name, value and meaning."""
    listed = [f"- **{label}:** {text}" for label, text in facts.items() if text]
    listed = [each.replace(" \n", "\n") for each in listed]
    parts = [f"## `{name}`", description, "\n".join(listed)]
    if rows:
        width = 3 if any(meaning for _, _, meaning in rows) else 2
        header = ("argument", "value", "meaning")[:width]
        parts.append(format_table(header, [row[:width] for row in rows]))
    return "\n\n".join(parts)


def format_argument(name: str, *, is_required: bool) -> str:
    return f"`{name}` (required)" if is_required else f"`{name}`"


def format_errors(codes: Iterable[Code]) -> str:
    return ", ".join(f"`{code}` ({STATUS_OF[code]})" for code in codes)


def format_causes(name: str) -> str:
    """Return a call's causes of ``conflict``, as a nested list if it has several."""
    causes = list_causes(name)
    return causes[0] if len(causes) == 1 else "".join(f"\n  - {c}" for c in causes)


def format_numbers(text: str) -> str:
    """Make the long numbers in a text easier to read."""
    text = text.replace(str(2**53), "2^53").replace(str(10**15), "10^15")
    return re.sub(r"\b\d{5,}\b", lambda number: f"{int(number[0]):,}", text)


def link_type(struct: type) -> str:
    return f"[`{struct.__name__}`](types.md#{struct.__name__.lower()})"


def link_call(name: str) -> str:
    topic = next(topic for topic, calls in TOPICS.items() if name in calls)
    return f"[`{name}`](calls-{topic}.md#{name})"


def list_arguments(call: AnyCall) -> list[FieldInfo]:
    """Return the arguments that clients may send, the required ones first."""
    fields = struct_fields(call.arguments)
    public = [each for each in fields if each.name not in call.trusted_fields]
    return sorted(public, key=lambda each: not each.required)


def _format_call(call: AnyCall) -> str:
    access = _CALLERS[call.access]
    facts = {
        "Route": _describe_route(call),
        "Access": f"{access} with the right `{call.right}`" if call.right else access,
        "Response": _describe_response(call),
        "Errors": format_errors(call.errors),
        "Causes of `conflict`": format_causes(call.name),
        "Example": _link_example(call),
    }
    return format_entry(call.name, f"{call.description}.", facts, [*_list_rows(call)])


def _link_example(call: AnyCall) -> str:
    titles = (each.title for each in EXAMPLES if each.call == call.name)
    return ", ".join(
        f"[{title}](examples.md#{title.lower().replace(' ', '-')})" for title in titles
    )


def _describe_route(call: AnyCall) -> str:
    route = _ROUTES.get(call.name)
    if route is None:
        return "not available over HTTP"
    text = f"`{route.method} {PREFIX}{route.path}`"
    renamed = [
        f"`{{{placeholder}}}` is `{argument}`"
        for placeholder, argument in route.path_fields.items()
        if placeholder != argument
    ]
    return f"{text}, where {' and '.join(renamed)}" if renamed else text


def _describe_response(call: AnyCall) -> str:
    text = link_type(call.response) if call.response else "empty"
    route = _ROUTES.get(call.name)
    if route is not None and route.status != 200:
        text += f" (status {route.status})"
    return f"{text}; allows stale reads" if call.is_read else text


def _list_rows(call: AnyCall) -> Iterator[tuple[str, str, str]]:
    meanings = _USUAL_MEANINGS | describe_fields(call.arguments)
    struct, link = _EXPLAINED_ELSEWHERE.get(call.name, (Struct, ""))
    linked = []
    for field in list_arguments(call):
        name = format_argument(field.encode_name, is_required=field.required)
        if field.name in struct.__struct_fields__ and not field.required:
            linked.append(name)
        else:
            yield name, _describe_value(field), meanings.get(field.name, "")
    if linked:
        yield ", ".join(linked), f"see {link}", ""


def _describe_value(field: FieldInfo) -> str:
    text = "true or false" if field.type is bool else describe_type(field.type)
    text = format_numbers(text)
    if nested := _find_struct(field.type):
        text += f" ({link_type(nested)})"
    if not field.required and field.default:
        text += f"; by default `{json.dumps(field.default)}`"
    return text


def _find_struct(form: Any) -> type | None:
    if isinstance(form, type) and issubclass(form, Struct):
        return form
    return next(filter(None, map(_find_struct, get_args(form))), None)
