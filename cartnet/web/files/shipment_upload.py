"""``POST /api/v1/shipments.csv``: ships the orders in a label tool's export."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.shop.orders.calls import SHIP_ORDER
from cartnet.shop.orders.references import normalise_tracking
from cartnet.web.files import shipment_orders
from cartnet.web.files.csv_format import parse_flag
from cartnet.web.files.shop_client import ShopClient
from cartnet.web.http.requests import read_query, reject_cross_origin
from cartnet.web.http.responses import respond

if TYPE_CHECKING:
    from collections.abc import Mapping

    from cartnet.base.environment import Environment
    from cartnet.importer.uploads.shipment_rows import Parcel
    from cartnet.shop.orders.results import Order
    from cartnet.web.http.channel import HttpRequest
    from cartnet.web.http.requests import CallDispatcher

COLUMN_PARAMETERS: Final = ("order_column", "tracking_column")

_ORDERS_AT_ONCE: Final = 20


@dataclass(frozen=True)
class ShipmentUpload:
    """The HTTP handler for a file of tracking numbers.

    An upload is not atomic. If it is interrupted, sending the file again completes it.
    """

    calls: CallDispatcher
    environment: Environment

    async def upload(self, request: HttpRequest, _: Mapping[str, str]) -> bytes:
        """Match the rows to orders, ship those unless ``check`` is set, and report."""
        # These import the spreadsheet modules, which take several MiB.
        from cartnet.importer.uploads.shipment_rows import read_parcels
        from cartnet.web.files.upload_reader import read_upload

        reject_cross_origin(request)
        query = read_query(request, ("check", *COLUMN_PARAMETERS))
        assert request.content is not None, "the body has been received"
        data = request.content.read()  # Twisted closes it if the client disconnects.
        shop = ShopClient(self.calls, self.environment.clock, request)
        await shop.require_right("orders")
        chosen = [query.get(name, "") for name in COLUMN_PARAMETERS]
        report = await read_upload(self.environment, read_parcels, data, *chosen)
        if not (report.order_column and report.tracking_column):
            raise ApiError(
                "bad_request",
                "Choose one column for the order, and another for the tracking number.",
                msgspec.to_builtins(report),
            )
        report.imported = not parse_flag(query, "check")
        parcels: dict[int | str, list[Parcel]] = defaultdict(list)
        for parcel in report.rows:
            parcels[shipment_orders.parse_name(parcel.order)].append(parcel)
        names = list(parcels)
        for start in range(0, len(names), _ORDERS_AT_ONCE):
            some = names[start : start + _ORDERS_AT_ONCE]
            found = await shipment_orders.look_up(shop, some)
            due = {name: _plan(found.get(name), parcels[name]) for name in some}
            if report.imported:
                await gather(_ship(shop, found[name], due[name]) for name in found)
            report.orders += sum(any(not p.reason for p in due[name]) for name in found)
        return respond(request, msgspec.json.encode(report))


def _plan(order: Order | None, parcels: list[Parcel]) -> list[Parcel]:
    """Set the outcome of one order's rows, and return those that change the order."""
    if order is None:
        for parcel in parcels:
            parcel.reason = "The shop has no such order."
        return []
    is_shipped = order.delivery in ("shipped", "returned")
    # An order that was reopened for a replacement must not ship with its old label.
    has_left = is_shipped or any(c.what == "shipped" for c in order.changes or ())
    numbers = (order.tracking or "", *order.tracking_numbers) if has_left else ()
    known = set(map(normalise_tracking, numbers))
    due = []
    for parcel in parcels:
        parcel.order_id = order.id
        parcel.customer = order.contact.name if order.contact else None
        if normalise_tracking(parcel.tracking) in known and not parcel.reason:
            parcel.outcome = "unchanged"
        elif reason := parcel.reason or shipment_orders.reason_not_to_ship(order):
            parcel.reason = reason
        else:
            parcel.outcome = "add" if is_shipped else "ship"
            known.add(normalise_tracking(parcel.tracking))
            due.append(parcel)
    return due


async def _ship(shop: ShopClient, order: Order, parcels: list[Parcel]) -> None:
    """Record an order's parcels. Only the last one ships it, so one mail lists all."""
    for parcel in parcels:
        is_last = parcel is parcels[-1]
        call = SHIP_ORDER(order=order.id, tracking=parcel.tracking, complete=is_last)
        try:
            await shop.send_raw(call, waits=False)
        except ApiError as error:
            if error.code not in ("conflict", "too_large"):
                raise
            # For example, the order has been cancelled since it was read.
            for each in parcels:
                if each is parcel or (is_last and each.outcome == "ship"):
                    each.outcome, each.reason = "skip", error.message
