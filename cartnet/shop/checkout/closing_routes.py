"""A balancer's routes for times at which the shop takes no orders."""

from typing import Final

from msgspec.structs import replace

from cartnet.base.environment import Environment
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.api.new_secret import new_secret
from cartnet.shop.api.request_context import RequestContext, Response
from cartnet.shop.api.sender import send
from cartnet.shop.catalogue.calls import GET_ITEMS
from cartnet.shop.checkout import calls
from cartnet.shop.orders.calls import CANCEL_ORDER, GET_ORDER, CancelOrderArgs
from cartnet.shop.orders.results import PlacedOrder
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.routing.routes import Routes
from cartnet.shop.sessions.tokens import hash_token
from cartnet.shop.settings.cache import SettingsCache

_ITEM_IS_WAITING: Final = CommandRejected(
    "conflict",
    "An item of this order cannot be ordered again yet. Keep the order, or cancel it.",
    {"reason": "not_yet_available"},
)


class ClosingRoutes:
    """Creates trial links, and guards the move of an order back into the cart.

    While the shop is closed or an item waits for a drop, the customer could not place
    the order again, and would lose its stock. Create these routes after those of
    payments, so that the refusal leaves her Stripe session open.
    """

    def __init__(
        self, routes: Routes, settings: SettingsCache, environment: Environment
    ) -> None:
        self._routes = routes
        self._settings = settings
        self._token_bytes = environment.token_bytes
        routes.add(calls.CREATE_TRIAL_LINK, self._create_link)
        self._cancel_order = routes.replace(CANCEL_ORDER, self._cancel)

    async def _create_link(
        self, context: RequestContext[calls.CreateTrialLinkArgs]
    ) -> calls.TrialLink:
        """Create a link, and send only the hash of its secret to the inventory."""
        secret = new_secret(context, self._token_bytes).hex()
        args = replace(context.args, digest=hash_token(secret))
        await self._routes.forward_to_inventory(replace(context, args=args))
        return calls.TrialLink(secret, f"/#/trial/{secret}")

    async def _cancel(
        self, context: RequestContext[CancelOrderArgs]
    ) -> Response[PlacedOrder]:
        if context.args.to_cart:
            order = await send(
                self._routes.forwarder.shard_of(context.request).call,
                GET_ORDER(order=context.args.order),
                session=context.request.session,
                resend=True,
                deadline=context.deadline,
            )
            # A retry for an order that has already been moved must still succeed.
            if order.stage == "unpaid":
                await self._require_orderable(order, context.deadline)
        return await self._cancel_order(context)

    async def _require_orderable(self, order: PlacedOrder, deadline: float) -> None:
        """Raise ``conflict`` if the shop is closed, or an item waits for a drop."""
        if self._settings.current.closed:
            Declined("shop_closed").to_rejection().raise_()
        found = await send(
            self._routes.forwarder.inventory.call,
            GET_ITEMS(ids=tuple(sorted({line.item for line in order.lines}))),
            stale=True,
            resend=True,
            deadline=deadline,
        )
        if any(item.available_from for item in found.items):
            _ITEM_IS_WAITING.raise_()
