"""Lists, reads and updates orders, and reads their refunds.

Clients send no idempotency keys, so every write uses a call that is safe to repeat.
"""

from collections.abc import Mapping
from functools import partial
from typing import Any, Final, get_args

from cartnet.base.errors import ApiError
from cartnet.shop.order_lists.calls import PAGE_ORDERS, Sort
from cartnet.shop.orders import calls
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.statuses import Status
from cartnet.shop.product_ids.calls import GET_PRODUCT_IDS, ProductIds
from cartnet.web.woocommerce.amounts import part_id
from cartnet.web.woocommerce.order_body import order_body, refund_body
from cartnet.web.woocommerce.order_meta import changed_meta
from cartnet.web.woocommerce.order_status import set_status
from cartnet.web.woocommerce.wire import (
    AppRequest,
    Page,
    Route,
    WooError,
    dates,
    invalid,
    run_batch,
    to_flag,
)

_SKUS_PER_CALL: Final = 2000

_SORTS: Final[dict[str, Sort]] = {
    "date": "placed_at",
    "id": "number",
    "modified": "modified_at",
}
_UNUSED_STATUSES: Final = ("failed", "trash", "checkout-draft", "auto-draft")
_FIXED_FIELDS: Final = (
    *("billing", "shipping", "customer_id", "customer_note", "currency"),
    *("line_items", "shipping_lines", "fee_lines", "coupon_lines"),
)
_UNSUPPORTED_FIELDS: Final = {
    *("parent_id", "created_via", "date_created", "date_created_gmt"),
    *("payment_method", "payment_method_title", "transaction_id"),
}
"""The other fields that describe an order, and that an app may expect to change."""


async def find_order(request: AppRequest) -> Order:
    """Return the order whose number is in the request's path."""
    number = max(0, request.path["id"])
    found = await request.send(calls.FIND_ORDERS(numbers=(number,), partial=True))
    if found.orders:
        return found.orders[0]
    if found.missing_shards:
        raise _incomplete()
    code = "woocommerce_rest_shop_order_invalid_id"
    raise WooError(404, code, f"There is no order with the number {number}.")


def _incomplete() -> ApiError:
    return ApiError("unavailable", "Some orders cannot be read now. Try again later.")


async def _product_ids(request: AppRequest, *orders: Order) -> dict[str, ProductIds]:
    skus = tuple(sorted({line.item for order in orders for line in order.lines}))
    ids: dict[str, ProductIds] = {}
    for start in range(0, len(skus), _SKUS_PER_CALL):
        call = GET_PRODUCT_IDS(items=skus[start : start + _SKUS_PER_CALL])
        ids |= await request.ask_inventory(call)
    return ids


async def _list(request: AppRequest) -> Page:
    query = request.query
    asked = {each.removeprefix("wc-") for each in query.values("status")} or {"any"}
    if asked - {"any", *get_args(Status), *_UNUSED_STATUSES}:
        raise invalid(f"status must be any, or among: {', '.join(get_args(Status))}.")
    statuses = tuple(each for each in get_args(Status) if each in asked)
    if query.integer("customer") or not (statuses or "any" in asked):
        return query.page([])  # Every customer's id is 0.
    until = query.time("modified_before")
    page = await request.send(
        PAGE_ORDERS(
            statuses=() if "any" in asked else statuses,
            numbers=query.integers("include"),
            exclude=query.integers("exclude"),
            text=query.text("search"),
            since=query.start_with_overlap("after"),
            until=query.time("before"),
            modified_since=query.start_with_overlap("modified_after"),
            modified_until=until,
            sort=_SORTS[query.choice("orderby", _SORTS, "date")],
            descending=query.choice("order", ("asc", "desc"), "desc") == "desc",
            offset=query.offset,
            limit=query.limit,
        )
    )
    orders = await _load(request, page.numbers)
    ids = await _product_ids(request, *orders)
    bodies = await request.environment.in_thread(
        lambda: [order_body(order, ids, request.site) for order in orders]
    )
    if until is not None:
        # A later time would move a client's bookmark past changes that it has not seen.
        for order, body in zip(orders, bodies, strict=True):
            times = [change.at for change in order.changes or () if change.at < until]
            body |= dates(
                "date_modified", max(times, default=order.placed_at), request.site
            )
    return Page(bodies, page.total)


async def _load(request: AppRequest, numbers: tuple[int, ...]) -> list[Order]:
    """Read a page's orders, which may not all fit into one response."""
    loaded: dict[int | None, Order] = {}
    while missing := tuple(number for number in numbers if number not in loaded):
        found = await request.send(calls.FIND_ORDERS(numbers=missing))
        if not found.orders:
            raise _incomplete()
        loaded |= {order.number: order for order in found.orders}
    return [loaded[number] for number in numbers]


async def _get(request: AppRequest) -> dict[str, Any]:
    order = await find_order(request)
    return order_body(order, await _product_ids(request, order), request.site)


async def _update(request: AppRequest) -> dict[str, Any]:
    order, body = await find_order(request), request.body
    ids = await _product_ids(request, order)
    shown = order_body(order, ids, request.site)
    for field in _FIXED_FIELDS:
        if not _is_unchanged(body.get(field), shown[field]):
            raise invalid(f"Apps cannot change an order's {field}.")
    status, meta = (
        _requested_status(body, shown["status"]),
        changed_meta(request, order),
    )
    pays = to_flag("set_paid", body.get("set_paid") or False) and order.payment is None
    if pays and not request.app.payments:
        raise ApiError("forbidden", 'set_paid needs a key with "Allow payments".')
    if pays and "cancelled" in (order.status, status):
        # The payment would count as late, and promise the customer a refund.
        raise ApiError(
            "conflict", "Record a cancelled order's payment on the operator's page."
        )
    known = {*shown, "set_paid"} - _UNSUPPORTED_FIELDS
    request.ignore_other_fields(
        "orders", shown, known | ({"transaction_id"} if pays else set())
    )

    if status == "on-hold":  # Before the payment lets anyone pack the order.
        order = await set_status(request, order, status)
    if pays:
        reference = str(body.get("transaction_id") or "set_paid")
        order = await request.send(
            calls.CONFIRM_PAYMENT(
                order=order.id, amount=order.total or 0, reference=reference
            )
        )
    if status not in (None, "on-hold"):
        order = await set_status(request, order, status)
    if meta:
        order = await request.send(calls.ANNOTATE_ORDER(order=order.id, meta=meta))
    if order.shipping_holds is None:  # The result of a change lacks them.
        order = await request.send(calls.GET_ORDER(order=order.id))
    return order_body(order, ids, request.site)


def _requested_status(body: Mapping[str, Any], current: str) -> str | None:
    """Return the written status, unless a copy of the order merely repeats it."""
    if not body.get("status"):
        return None
    status = str(body["status"]).removeprefix("wc-")
    if status not in get_args(Status) or status == "refunded" != current:
        raise invalid("status must be on-hold, processing, completed or cancelled.")
    is_copy = "date_modified" in body or "date_modified_gmt" in body
    return None if is_copy and status == current else status


def _is_unchanged(sent: object, shown: object) -> bool:
    """Return whether a client has only written back some of what it has read."""
    if isinstance(sent, dict) and isinstance(shown, dict):
        return all(_is_unchanged(sent[key], shown[key]) for key in sent.keys() & shown)
    if isinstance(sent, list) and isinstance(shown, list):
        by_id = {str(each.get("id")): each for each in shown}
        return all(
            isinstance(each, dict)
            and _is_unchanged(each, by_id.get(str(each.get("id"))))
            for each in sent
        )
    try:
        return sent in (None, shown) or float(str(sent)) == float(str(shown))
    except ValueError:
        return False


async def _list_refunds(request: AppRequest) -> Page:
    order, query = await find_order(request), request.query
    ids = await _product_ids(request, order) if order.refunds else {}
    since, until = query.time("after") or 0, query.time("before")
    bodies = [
        refund_body(order, position, ids, request.site)
        for position, refund in enumerate(order.refunds)
        if since <= refund.at and (until is None or refund.at < until)
    ]
    return query.page(bodies if query.text("order") == "asc" else bodies[::-1])


async def _get_refund(request: AppRequest) -> dict[str, Any]:
    order = await find_order(request)
    position = request.path["refund"] - part_id(order.number or 0, 0)
    if not 0 <= position < len(order.refunds):
        code = "woocommerce_rest_invalid_order_refund_id"
        raise WooError(404, code, "This order has no refund with this id.")
    return refund_body(
        order, position, await _product_ids(request, order), request.site
    )


_PARENTS: Final = ("parent", "parent_exclude")

ROUTES: Final = (
    Route("GET", "orders", _list, ("product", "created_via", *_PARENTS)),
    Route("GET", "orders/{id}", _get),
    Route("PUT", "orders/{id}", _update),
    Route("PUT", "orders/batch", partial(run_batch, update=_update)),
    Route(
        "GET",
        "orders/{id}/refunds",
        _list_refunds,
        ("search", "include", "exclude", *_PARENTS),
    ),
    Route("GET", "orders/{id}/refunds/{refund}", _get_refund),
)
