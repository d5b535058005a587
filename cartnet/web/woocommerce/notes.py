"""Reads and adds an order's notes, in which label tools report tracking numbers."""

import html
import re
from typing import Any, Final

from cartnet.base.errors import ApiError
from cartnet.shop.api.field_types import NOTE_CHARACTERS_MAX
from cartnet.shop.orders.calls import ANNOTATE_ORDER, SHIP_ORDER
from cartnet.shop.orders.references import normalise_tracking
from cartnet.shop.orders.results import Order
from cartnet.web.woocommerce.amounts import part_id
from cartnet.web.woocommerce.note_parcels import find_mentions
from cartnet.web.woocommerce.orders import find_order
from cartnet.web.woocommerce.wire import (
    AppRequest,
    Page,
    Route,
    Site,
    WooError,
    dates,
    invalid,
    links,
)

_READ_CHARACTERS_MAX: Final = 4000  # html.unescape fails on longer runs of digits.

_TAG_OR_CONTROL: Final = re.compile(r"</?[A-Za-z][^<>]*>|[\x00-\x1f\x7f-\x9f]")


def plain_text(note: str) -> str:
    """Turn a note's HTML into one line of text."""
    text = html.unescape(note[:_READ_CHARACTERS_MAX])
    return " ".join(_TAG_OR_CONTROL.sub(" ", text).split())


def _bodies(order: Order, site: Site) -> list[dict[str, Any]]:
    """Describe an order's notes, newest first. Clients treat their text as HTML."""
    bodies = []
    for position, change in enumerate(order.changes or ()):
        if change.internal_note:
            note_id = part_id(order.number or 0, position)
            bodies.append(
                {
                    "id": note_id,
                    "author": change.by,
                    **dates("date_created", change.at, site),
                    "note": html.escape(change.internal_note, quote=False),
                    "customer_note": False,
                    **links(site, f"orders/{order.number}/notes", note_id),
                }
            )
    return bodies[::-1]


async def _list(request: AppRequest) -> Page:
    query, bodies = request.query, _bodies(await find_order(request), request.site)
    if query.choice("type", ("any", "customer", "internal"), "any") == "customer":
        bodies = []
    if query.text("per_page") or query.text("page") or query.text("offset"):
        return query.page(bodies)
    return Page(bodies, len(bodies))  # WooCommerce itself does not page notes.


async def _get(request: AppRequest) -> dict[str, Any]:
    for body in _bodies(await find_order(request), request.site):
        if body["id"] == request.path["note"]:
            return body
    code = "woocommerce_rest_invalid_id"
    raise WooError(404, code, "This order has no note with this id.")


async def _add_parcels(request: AppRequest, order: Order, text: str) -> ApiError | None:
    """Add a note's numbers to the order. Return the error if another's hold bars one.

    Other conflicts are only shown to the owner, because clients rely on their 201.
    """
    parcels = []
    for numbers, is_parcel in find_mentions(text):
        if not numbers:
            request.ignore("A note mentions a tracking number, but none was found.")
        elif is_parcel:
            parcels += numbers
        else:
            request.ignore(
                "A note's tracking number belongs to a return or a voided label, so no"
                " parcel was added. If the order has that number, remove it there."
            )
    known = order.tracking_numbers or (order.tracking or "",)
    for number in parcels:
        try:
            await request.send(
                SHIP_ORDER(order=order.id, tracking=number, complete=False)
            )
        except ApiError as error:
            if error.code != "conflict":
                raise
            if error.details.get("reason") != "held":
                request.refused.append(WooError.of(error))
            elif normalise_tracking(number) not in map(normalise_tracking, known):
                return error
    return None


async def _add(request: AppRequest) -> dict[str, Any]:
    sent = request.body.get("note")
    if not isinstance(sent, str) or not (text := plain_text(sent)):
        raise invalid("note must contain some text.")
    order = await find_order(request)
    hold = await _add_parcels(request, order, text)
    known = ("note", "added_by_user")  # The author is always the app.
    request.ignore_other_fields("notes", {"customer_note": False}, known)
    if (note := text[:NOTE_CHARACTERS_MAX]) != text:
        request.ignore(f"A note was cut to {NOTE_CHARACTERS_MAX} characters.")
    order = await request.send(ANNOTATE_ORDER(order=order.id, internal_note=note))
    if hold is not None:
        message = (
            f"The note was saved, but its tracking number was not added. {hold.message}"
            " Then send the note again."
        )
        raise WooError(409, "woocommerce_rest_conflict", message)
    bodies = _bodies(order, request.site)
    return next(each for each in bodies if html.unescape(each["note"]) == note)


ROUTES: Final = (
    Route("GET", "orders/{id}/notes", _list),
    Route("GET", "orders/{id}/notes/{note}", _get),
    Route("POST", "orders/{id}/notes", _add),
)
