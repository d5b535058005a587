"""Carries out the status that an app writes: holds, releases, ships or cancels.

No status records a payment, moves an order back, or lifts anyone else's hold.
"""

from cartnet.base.errors import ApiError
from cartnet.shop.api.field_types import NOTE_CHARACTERS_MAX
from cartnet.shop.machines.callers import CallerId
from cartnet.shop.orders import calls
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.statuses import status_of
from cartnet.web.files.shipment_orders import list_holders
from cartnet.web.woocommerce.wire import AppRequest


async def set_status(request: AppRequest, order: Order, status: str) -> Order:
    """Return the order after the change. A status without effect is reported."""
    match status:
        case "on-hold":
            return await _hold(request, order)
        case "pending" | "processing":
            return await _release(request, order, status)
        case "completed" if status_of(order) != status:
            await _note_blocked_attempt(request, order, "ship")
            return await request.send(calls.SHIP_ORDER(order=order.id))
        case "cancelled" if status_of(order) != status:
            cancel = calls.CANCEL_ORDER(
                order=order.id,
                unless=("shipped",) if request.app.payments else ("shipped", "paid"),
            )
            return await request.send(cancel)
    return order


async def _hold(request: AppRequest, order: Order) -> Order:
    app = request.app
    if app.holds:
        return await request.send(calls.HOLD_ORDER(order=order.id))
    request.ignore('The status on-hold was ignored. It needs "Allow holding orders".')
    if order.is_unshipped and app.name not in order.held_by:
        note = f"{app.name} tried to put this order on hold, but is not allowed to."
        return await _add_note(request, order, note)
    return order


async def _release(request: AppRequest, order: Order, status: str) -> Order:
    """End the app's own hold, even if it may no longer hold other orders."""
    if (name := request.app.name) in order.held_by:
        own = str(CallerId(name, "token"))
        order = await request.send(calls.RELEASE_ORDER(order=order.id, holder=own))
    elif status_of(order) != status:
        order = await _note_blocked_attempt(request, order, "release")
    if order.shipping_holds is None:  # The result of a change lacks them.
        order = await request.send(calls.GET_ORDER(order=order.id))
    if (actual := status_of(order)) != status:
        request.ignore(f"The status {status} was ignored: the order remains {actual}.")
    return order


async def _note_blocked_attempt(request: AppRequest, order: Order, verb: str) -> Order:
    name = request.app.name
    if others := list_holders(each for each in order.held_by if each != name):
        note = f"{name} tried to {verb} this order, which was put on hold by {others}."
        return await _add_note(request, order, note[:NOTE_CHARACTERS_MAX])
    return order


async def _add_note(request: AppRequest, order: Order, note: str) -> Order:
    """Add a staff note once, unless the order accepts no more notes."""
    call = calls.ANNOTATE_ORDER(order=order.id, internal_note=note)
    try:
        return await request.send(call)
    except ApiError as error:
        if error.code not in ("conflict", "too_large"):
            raise
        return order
