"""A balancer's routes for orders that staff enter."""

from __future__ import annotations

from typing import TYPE_CHECKING, NoReturn

from cartnet.base.errors import ApiError
from cartnet.shop.accounts.calls import ASSIGN_GUEST
from cartnet.shop.api.errors import still_upgrading
from cartnet.shop.api.sender import send, send_raw
from cartnet.shop.pricing.handlers import bind_price_lines
from cartnet.shop.staff_orders.calls import CREATE_ORDER, QUOTE_ORDER, StaffOrderArgs
from cartnet.shop.staff_orders.handlers import guest_name, staff_choice_from

if TYPE_CHECKING:
    from msgspec import Raw

    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.routing.routes import Routes
    from cartnet.shop.settings.cache import SettingsCache


class StaffOrderRoutes:
    """Sends a new order to its guest's shard, and a quote to the inventory."""

    def __init__(self, routes: Routes, settings: SettingsCache, *, mail: bool) -> None:
        self._routes = routes
        self._settings = settings
        self._mail = mail
        routes.add(CREATE_ORDER, self._create)
        routes.add(QUOTE_ORDER, self._quote)

    async def _create(self, context: RequestContext[StaffOrderArgs]) -> Raw:
        forwarder, deadline = self._routes.forwarder, context.deadline
        by = await self._check(context)
        if context.args.paid and context.args.expected_total is None:
            _refuse("expected_total", "is missing: send the amount that was paid")
        guest = guest_name(forwarder.identify(context.request, by), context.request.key)
        call, directory = ASSIGN_GUEST(guest=guest), forwarder.balancers
        home = await send(directory.call, call, resend=True, deadline=deadline)
        shard = await forwarder.shards.assigned(home.shard, deadline)
        return await forwarder.forward_as_staff(context, shard, by)

    async def _quote(self, context: RequestContext[StaffOrderArgs]) -> Raw:
        await self._check(context)
        args, inventory = context.args, self._routes.forwarder.inventory
        language = (await self._settings.get()).language
        choice = staff_choice_from(args, language, mail=self._mail)
        lines = [(line.item, line.quantity) for line in args.lines]
        terms = self._settings.config.terms
        call = bind_price_lines(0, lines, choice, args.address, terms)
        try:
            return await send_raw(
                inventory.call, call, resend=True, deadline=context.deadline
            )
        except ApiError as error:
            if error.details.get("field") == "choice":  # An older release refused it.
                raise still_upgrading("the inventory", "try again later") from None
            raise

    async def _check(self, context: RequestContext[StaffOrderArgs]) -> str:
        """Check the rights and the combination of arguments. Return the caller."""
        args, staff = context.args, await self._routes.require_right(context)
        sets_money = args.prices or args.paid or args.shipping_price is not None
        if sets_money and "payments" not in staff.rights:
            raise ApiError(
                "forbidden",
                "Changing a price or recording a payment needs the right `payments`.",
            )
        if len({line.item for line in args.lines}) != len(args.lines):
            _refuse("lines", "must not repeat an item: add up its quantities")
        if args.paid and args.payment_method:
            _refuse("payment_method", "is for a later payment: omit it, or omit paid")
        for name in ("shipping_method", "shipping_price") if args.handed_over else ():
            if getattr(args, name) is not None:
                _refuse(name, "is for a shipment: omit it, or omit handed_over")
        return staff.user


def _refuse(field: str, problem: str) -> NoReturn:
    raise ApiError("bad_request", f"{field} {problem}", {"field": field})
