"""A balancer's route for ``checkout``."""

from typing import Any

import msgspec
from twisted.internet.defer import Deferred, ensureDeferred
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.checkout import calls, clients
from cartnet.shop.discounts.guess_limit import GuessLimit
from cartnet.shop.pricing.cart_pricer import CartPricer
from cartnet.shop.pricing.cart_prices import ShardCart
from cartnet.shop.routing.routes import Routes


class CheckoutRoutes:
    """Forwards a checkout to the caller's shard.

    If the shard returns an error that includes the cart, prices are added to that cart.
    """

    def __init__(self, routes: Routes, pricer: CartPricer, guesses: GuessLimit) -> None:
        self._forwarder = routes.forwarder
        self._pricer = pricer
        routes.add(calls.CHECKOUT, guesses.wrap(self._checkout))

    def _checkout(
        self, context: RequestContext[calls.CheckoutArgs]
    ) -> Deferred[msgspec.Raw]:
        shard = self._forwarder.shard_of(context.request)
        response = self._forwarder.forward(
            context, shard, _shard_arguments(context), write=True
        )
        return response.addErrback(self._price_cart_in_error, context.deadline)

    def _price_cart_in_error(self, failure: Failure, deadline: float) -> Any:
        error = failure.value
        if not (isinstance(error, ApiError) and (bare := error.details.get("cart"))):
            return failure

        async def raise_with_prices() -> None:
            cart = await self._pricer.load_and_price(
                msgspec.convert(bare, ShardCart), deadline
            )
            error.details["cart"] = msgspec.to_builtins(cart)
            raise error

        return ensureDeferred(raise_with_prices())


def _shard_arguments(context: RequestContext[calls.CheckoutArgs]) -> object:
    """Return the arguments with a hash of the client address, if mails will need it."""
    args, address = context.request.args, context.caller.address
    client = clients.hash_address(address) if context.args.has_email else None
    if client is not None:
        return {**msgspec.json.decode(args), "client": client}
    return args
