"""``POST /api/v1/shipments.csv``: ships the orders in a label tool's export."""

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

import msgspec

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.lazy_imports import load_lazy_imports
from cartnet.base.timeouts import gather
from cartnet.importer.uploads.recipients import Recipient
from cartnet.shop.orders import packing
from cartnet.shop.orders.calls import SHIP_ORDER
from cartnet.shop.orders.links import link_of
from cartnet.shop.orders.references import normalise_tracking
from cartnet.shop.orders.results import Order
from cartnet.web.files import shipment_orders
from cartnet.web.files.csv_format import parse_flag
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.channel import HttpRequest
from cartnet.web.http.requests import CallDispatcher, read_query, reject_cross_origin
from cartnet.web.http.responses import respond
lazy from cartnet.importer.uploads.shipment_rows import Parcel, read_parcels
lazy from cartnet.web.files.upload_reader import read_upload

COLUMN_PARAMETERS: Final = ("order_column", "tracking_column")

COMPARED_ORDERS_MAX: Final = 500
"""The most shipped orders whose tracking numbers are compared with a file's."""

_ORDERS_AT_ONCE: Final = 20

_OTHER_RECIPIENT: Final = (
    "This label is for another recipient. It may belong to another sales channel."
)
_SHARED: Final = "Another customer's order has the same tracking number."


@dataclass(frozen=True)
class ShipmentUpload:
    """The HTTP handler for a file of tracking numbers.

    An upload is not atomic. If it is interrupted, sending the file again completes it.
    """

    calls: CallDispatcher
    environment: Environment

    async def upload(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Match the rows to orders, ship those unless ``check`` is set, and report."""
        reject_cross_origin(request)
        parameters = "check", "encoding", "skip_warnings", *COLUMN_PARAMETERS
        query = read_query(request, parameters)
        skip_warnings = parse_flag(query, "skip_warnings")
        assert request.content is not None, "the body has been received"
        data = request.content.read()  # Twisted closes it if the client disconnects.
        shop = ShopClient(self.calls, self.environment.clock, request)
        rights = await shop.require_right("packing")
        absent = "The shop has no such order." if "orders" in rights else packing.ABSENT
        chosen = [query.get(name, "") for name in COLUMN_PARAMETERS]
        await load_lazy_imports(__name__, self.environment)
        report, encoding = await read_upload(
            self.environment,
            shop,
            read_parcels,
            data,
            *chosen,
            encoding=query.get("encoding"),
        )
        report.encoding = encoding
        if not (report.order_column and report.tracking_column):
            raise ApiError(
                "bad_request",
                "Choose one column for the order, and another for the tracking number.",
                msgspec.to_builtins(report),
            )
        report.imported = not parse_flag(query, "check")
        parcels: dict[int | str, list[Parcel]] = defaultdict(list)
        parsed = (shipment_orders.parse_name(each.order) for each in report.rows)
        named = await self.environment.in_thread(list, parsed)
        for name, parcel in zip(named, report.rows, strict=True):
            parcels[name].append(parcel)
        names = list(parcels)
        shared = await _find_shared(shop, parcels, self.environment)
        for start in range(0, len(names), _ORDERS_AT_ONCE):
            some = names[start : start + _ORDERS_AT_ONCE]
            found = await shipment_orders.look_up(shop, some)
            # Comparing names is slow, and one order can have all of the file's rows.
            plans = (
                (n, _plan(found.get(n), parcels[n], shared, skip_warnings, absent))
                for n in some
            )
            due = await self.environment.in_thread(dict, plans)
            if report.imported:
                await gather(_ship(shop, found[name], due[name]) for name in found)
            report.orders += sum(any(not p.reason for p in due[name]) for name in found)
            report.skipped_warnings += sum(
                _is_skipped_for_warning(found[name], parcels[name]) for name in found
            )
        return respond(request, msgspec.json.encode(report))


async def _find_shared(
    shop: ShopClient,
    parcels: Mapping[int | str, list[Parcel]],
    environment: Environment,
) -> set[str]:
    """Return the tracking numbers that the file would give to different customers."""
    claims: dict[str, dict[int | str, Parcel]] = defaultdict(dict)
    for name, rows in parcels.items():
        for parcel in (each for each in rows if not each.reason):
            claims[normalise_tracking(parcel.tracking)][name] = parcel
    holders: dict[str, dict[str, Recipient]] = defaultdict(dict)
    for order in await shipment_orders.newest_shipped(shop, COMPARED_ORDERS_MAX):
        for number in claims.keys() & _numbers(order):
            holders[number][order.id] = Recipient.of(order)
    doubtful = [n for n, rows in claims.items() if len(rows) > 1 or n in holders]
    names = dict.fromkeys(name for number in doubtful for name in claims[number])
    found = await shipment_orders.look_up(shop, names)

    def is_shared(number: str) -> bool:
        for name, parcel in claims[number].items():
            if name in found and _compare(parcel, found[name]) != "other":
                holders[number][found[name].id] = Recipient.of(found[name])
        people = list(holders[number].values())
        return not all(people[0].can_share_parcel(each) for each in people[1:])

    shared: set[str] = await environment.in_thread(set, filter(is_shared, doubtful))
    return shared


def _numbers(order: Order) -> set[str]:
    return set(map(normalise_tracking, (order.tracking or "", *order.tracking_numbers)))


def _compare(parcel: Parcel, order: Order) -> str:
    return Recipient.of(order).compare(parcel.recipient or "", parcel.postcode or "")


def _plan(
    order: Order | None,
    parcels: list[Parcel],
    shared: set[str],
    skip_warnings: bool,
    absent: str,
) -> list[Parcel]:
    """Set the outcome of one order's rows, and return those that change the order.

    :param absent: The reason to give if the order was not found.
    """
    if order is None:
        for parcel in parcels:
            parcel.reason = absent
        return []
    # An order that was reopened for a replacement must not ship with its old label.
    has_left = order.has_left or any(c.what == "shipped" for c in order.changes or ())
    known, recipient = _numbers(order) if has_left else set(), Recipient.of(order)
    obstacle = shipment_orders.reason_not_to_ship(order, skip_warnings=skip_warnings)
    due = []
    for parcel in parcels:
        parcel.order_id, parcel.shipping_holds = order.id, order.shipping_holds
        if (link := link_of(order)) and link.is_follow_up:
            parcel.original_id = link.original
        parcel.customer = order.contact.name if order.contact else None
        parcel.order_recipient = recipient.name or None
        parcel.order_postcode = recipient.postcode or None
        number, match = normalise_tracking(parcel.tracking), _compare(parcel, order)
        if number in known and not parcel.reason:
            parcel.outcome = "unchanged"
        elif match == "other":
            parcel.reason = parcel.reason or _OTHER_RECIPIENT
        elif reason := parcel.reason or obstacle:
            parcel.reason = reason
        elif number in shared:
            parcel.reason = _SHARED
        else:
            parcel.outcome = "add" if order.has_left else "ship"
            if match == "unsure":
                parcel.warning = "The name or the postcode differs from the order's."
            known.add(number)
            due.append(parcel)
    return due


def _is_skipped_for_warning(order: Order, parcels: list[Parcel]) -> bool:
    """Return whether one of an order's rows was skipped for a warning alone."""
    if shipment_orders.reason_not_to_ship(order):
        return False
    reason = shipment_orders.reason_not_to_ship(order, skip_warnings=True)
    return reason is not None and any(each.reason == reason for each in parcels)


async def _ship(shop: ShopClient, order: Order, parcels: list[Parcel]) -> None:
    """Record an order's parcels. Only the last one ships it, so one mail lists all."""
    for parcel in parcels:
        is_last = parcel is parcels[-1]
        call = SHIP_ORDER(order=order.id, tracking=parcel.tracking, complete=is_last)
        try:
            await shop.send_raw(call)
        except ApiError as error:
            if error.code not in ("conflict", "not_found", "too_large"):
                raise
            # For example, the order has been cancelled since it was read.
            for each in parcels:
                if each is parcel or (is_last and each.outcome == "ship"):
                    each.outcome, each.reason = "skip", error.message
