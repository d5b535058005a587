"""Handles ``checkout`` in a shard.

The handler builds the command ``BeginCheckout``, which turns the cart into a pending
order. It then waits while that order's saga allocates the stock in the inventory.
"""

from typing import Final

import msgspec
from msgspec.structs import replace
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import LeadershipLostError
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.proposer import CartProposer
from cartnet.shop.carts.results import CHECKOUT_TAKES, Cart
from cartnet.shop.checkout import clients
from cartnet.shop.checkout.calls import CHECKOUT, CheckoutArgs
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.checkout.machine import known_result
from cartnet.shop.checkout.private_links import new_access_key
from cartnet.shop.checkout.recipient import check_required_fields, with_recipient
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.checkout.saga import SagaOutcome, Superseded
from cartnet.shop.discounts.guess_limit import GuessLimit
from cartnet.shop.orders.results import Order, PlacedOrder, as_placed
from cartnet.shop.orders.views import for_customer
from cartnet.shop.pricing.choices import choice_from
from cartnet.shop.pricing.quote import NO_CHOICE
from cartnet.shop.pricing.results import Choice
from cartnet.shop.sessions.rules import UNAUTHENTICATED
from cartnet.shop.sessions.tokens import hash_token
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.shop_currency import ShopCurrency
from cartnet.shop.visits.sources import encode_source, source_of

ANY_ITEM: Final = "A"
"""An item id that is looked up only to check that the inventory group's leader
responds. The item need not exist.
"""


class CheckoutHandlers:
    """Handles ``checkout`` in a shard: begins the order, and waits for its saga."""

    def __init__(
        self,
        dispatcher: Dispatcher,
        proposer: CartProposer,
        coordinator: Coordinator,
        settings: SettingsCache,
        currency: ShopCurrency,
        guesses: GuessLimit,
    ) -> None:
        self._dispatcher = dispatcher
        self._store = dispatcher.store
        self._carts = proposer
        self._coordinator = coordinator
        self._settings = settings
        self._currency = currency
        dispatcher.serve(CHECKOUT, guesses.wrap(self._checkout))

    async def _checkout(self, context: RequestContext[CheckoutArgs]) -> PlacedOrder:
        command = await self._build_command(context)
        try:
            order = await self._place_order(context, command)
        except ApiError as error:
            await self._complete_cart(context, error)
            raise
        return as_placed(for_customer(order))

    async def _build_command(
        self, context: RequestContext[CheckoutArgs]
    ) -> BeginCheckout:
        """Build ``BeginCheckout`` from the arguments and the shop's settings."""
        # The file's settings could name another seller, or require fewer fields. Leave
        # half of the time for looking up the outcome of a retry.
        now = self._dispatcher.environment.clock.seconds()
        await self._settings.get((now + context.deadline) / 2)
        args, settings = context.args, self._settings.current
        command = BeginCheckout(
            session=self._dispatcher.session_hash(context),
            key=context.request.key,
            expected_total=args.expected_total,
            cart_version=args.version,
            access_key=new_access_key(self._dispatcher.environment),
            seller=None if settings.address is None else settings.seller,
            choice=_read_choice(args),
            unpaid_max=settings.unpaid_pieces if settings.has_unpaid_orders else None,
            client=_identify_client(context),
            source=_read_source(args) if settings.statistics == "all" else None,
            expected_delivery=args.expected_delivery,
        )
        command = with_recipient(command, args)
        currency = await self._currency.get(context.deadline)
        return replace(command, currency=currency.code, decimals=currency.decimals)

    async def _place_order(
        self, context: RequestContext[CheckoutArgs], command: BeginCheckout
    ) -> Order:
        """Begin the order, and wait until its saga has placed or rejected it."""
        result: CommandResult | SagaOutcome | None = await self._begin(context, command)
        if isinstance(result, CheckoutBegun):
            saga = self._coordinator.run_saga(result)
            result = await wait_for_saga(self._dispatcher, saga, context.deadline)
        if isinstance(result, Superseded):
            result = await self._look_up_outcome(context, command)
        return require_order(result)

    async def _begin(
        self, context: RequestContext[CheckoutArgs], command: BeginCheckout
    ) -> CommandResult:
        """Propose a checkout, if it is valid and the inventory can decide it."""
        inventory_is_up = (
            self._store.atomic_checkout or self._coordinator.has_recent_decision
        )
        error = self._validate(command)
        if error is not None or not inventory_is_up:
            # A retry gets its stored outcome, even if a new checkout would be rejected.
            known = await self._carts.known_result(context, command, known_result)
            if known is not None:
                return known
            if error is not None:
                raise error
            # Do not freeze the cart unless the inventory responds (guarantee L5).
            await self._carts.find_item(context, ANY_ITEM, _inventory_down)
        return await self._carts.propose(context, command)

    def _validate(self, command: BeginCheckout) -> ApiError | None:
        """Return the reason to reject a new checkout before it is proposed, if any."""
        if self._settings.is_loading:
            return _inventory_down()
        return check_required_fields(command, self._settings.current.required_fields)

    async def _look_up_outcome(
        self, context: RequestContext, command: BeginCheckout
    ) -> CommandResult | None:
        """Look up, by its idempotency key, a checkout that another leader finished.

        The checkout has begun, so a failed lookup is reported as an unknown outcome.
        """
        try:
            result = await self._carts.known_result(context, command, known_result)
        except ApiError:
            raise _undecided() from None
        return None if result == UNAUTHENTICATED else result

    async def _complete_cart(self, context: RequestContext, error: ApiError) -> None:
        """Complete any cart in an error, since the client replaces its own with it."""
        if (stored := error.details.get("cart")) is None:
            return
        cart = msgspec.convert(stored, Cart)
        # A stored rejection says which lines have personal texts, but omits the texts.
        if any("texts" in line for line in stored["items"]):
            user = self._dispatcher.user_query(context)
            cart = await self._dispatcher.read_linearizable(
                context, lambda tables: carts.read(tables, user(tables))
            )
        cart = replace(cart, checkout_takes=CHECKOUT_TAKES)
        error.details["cart"] = msgspec.to_builtins(cart)


def _read_choice(args: CheckoutArgs) -> Choice | None:
    """Return the customer's choices that affect the price, or None without any."""
    choice = choice_from(args, args.payment_method)
    if args.trial is not None:
        choice = replace(choice, trial=hash_token(args.trial))
    return None if choice == NO_CHOICE else choice


def _read_source(args: CheckoutArgs) -> str | None:
    """Return the source of the customer's arrival as JSON, if the checkout has one."""
    if args.arrival is None:
        return None
    source = source_of(args.arrival.referrer or "", args.arrival.query or "")
    return encode_source(source)


def _identify_client(context: RequestContext[CheckoutArgs]) -> int | None:
    """Return a hash of the customer's network address, for the limit on mails."""
    if not context.args.has_email:
        return None
    caller = context.caller
    return (
        context.args.client if caller.trusted else clients.hash_address(caller.address)
    )


async def wait_for_saga(
    dispatcher: Dispatcher, saga: Deferred[SagaOutcome], deadline: float
) -> SagaOutcome:
    """Wait for a checkout's saga, or raise ``timeout`` if its outcome is unknown."""
    try:
        return await dispatcher.wait_until(deadline, saga, _undecided)
    except LeadershipLostError:
        # The next leader finishes the checkout.
        raise _undecided() from None


def require_order(result: object) -> Order:
    """Return a checkout's order, or raise its rejection, or else ``timeout``."""
    if isinstance(result, CommandRejected):
        result.raise_()
    if not isinstance(result, Order):
        raise _undecided()
    return result


def _inventory_down() -> ApiError:
    return ApiError(
        "unavailable",
        "the inventory is not responding: nothing was ordered, try again later",
    )


def _undecided() -> ApiError:
    return ApiError(
        "timeout",
        "the checkout is still pending and will finish automatically: retry "
        "with the same idempotency key to get the result",
    )
