"""A balancer's routes for a closed shop."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from cartnet.shop.api.new_secret import new_secret
from cartnet.shop.api.sender import send
from cartnet.shop.checkout import calls
from cartnet.shop.orders.calls import CANCEL_ORDER, GET_ORDER, CancelOrderArgs
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.sessions.tokens import hash_token

if TYPE_CHECKING:
    from cartnet.base.environment import Environment
    from cartnet.shop.api.request_context import RequestContext, Response
    from cartnet.shop.orders.results import PlacedOrder
    from cartnet.shop.routing.routes import Routes
    from cartnet.shop.settings.cache import SettingsCache


class ClosingRoutes:
    """Creates trial links, and refuses to move an order back into the cart.

    A customer could not place that order again, and would lose its stock. Create these
    routes after those of payments, so that the refusal leaves her Stripe session open.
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
        if context.args.to_cart and self._settings.current.closed:
            order = await send(
                self._routes.forwarder.shard_of(context.request).call,
                GET_ORDER(order=context.args.order),
                session=context.request.session,
                resend=True,
                deadline=context.deadline,
            )
            # A retry for an order that has already been moved must still succeed.
            if order.status == "unpaid":
                Declined("shop_closed").to_rejection().raise_()
        return await self._cancel_order(context)
