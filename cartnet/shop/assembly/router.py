"""The router, through which every balancer and web server serves the whole shop API."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

import msgspec
from twisted.internet.defer import Deferred, ensureDeferred, fail

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.shop.accounts.routes import AccountRoutes
from cartnet.shop.accounts.staff_routes import StaffRoutes
from cartnet.shop.api.audit import Audit
from cartnet.shop.api.call import Via
from cartnet.shop.api.request_context import Handler, RequestContext
from cartnet.shop.api.session_cache import SessionUserCache
from cartnet.shop.assembly.definitions import CALLS
from cartnet.shop.assembly.rate_limits import CallRateLimits
from cartnet.shop.assembly.shop_info import shop_info
from cartnet.shop.carts.results import PricedCart
from cartnet.shop.catalogue.cache_tracker import ItemTracker
from cartnet.shop.catalogue.routes import CatalogueRoutes
from cartnet.shop.discounts.guess_limit import GuessLimit
from cartnet.shop.orders.feed import OrderFeed
from cartnet.shop.orders.routes import OrderRoutes
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.overview.routes import OverviewRoutes
from cartnet.shop.pages.routes import PageRoutes
from cartnet.shop.payments.records import PaymentRecords
from cartnet.shop.payments.routes import PaymentRoutes
from cartnet.shop.payments.stripe.service import make_stripe_service
from cartnet.shop.pricing.cart_prices import ShardCart, decode_cart, price_cart
from cartnet.shop.pricing.routes import QuoteRoutes
from cartnet.shop.routing.forwarder import Forwarder
from cartnet.shop.routing.rights import RightsChecker
from cartnet.shop.search.routes import SearchRoutes
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.languages import list_languages
from cartnet.shop.settings.routes import SettingsRoutes
from cartnet.shop.settings.shop_currency import ShopCurrency, first_version_from
from cartnet.shop.shards.release_gate import ReleaseGate

if TYPE_CHECKING:
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Environment
    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.cluster.topology import Topology
    from cartnet.replication.replica.interfaces import Caller
    from cartnet.replication.rpc.requests import Request
    from cartnet.shop.accounts.shard_locator import LocalLookup
    from cartnet.shop.catalogue.cache import CatalogueCache
    from cartnet.shop.catalogue.results import Item
    from cartnet.shop.shards.follower import ShardMap


class Router:
    """Validates each call, and routes it to the Raft group that has the data.

    :ivar users: A cache of the username behind each recently seen session.
    :ivar tracker: Follows the items of the catalogue that callers are waiting for.
    :ivar stripe: The service for card payments, or None if the shop takes none.
    :param groups: A client for each group, by name.
    :param catalogue: This balancer's cache of the catalogue.
    :param request_timeout: The time limit for a request, in seconds.
    :param locate_locally: Looks a username up in this balancer's own copy of the
        username-to-shard directory.
    :param version: Returns the format version that all balancers support. The web
        server, which has no peers, uses the newest.
    :param settings: This process's copy of the shop's settings.
    :param mail: Whether the shop mails password reset links.
    :param shard_map: This process's copy of the shard map; None on PostgreSQL.
    """

    def __init__(
        self,
        topology: Topology,
        groups: Mapping[str, Client],
        catalogue: CatalogueCache,
        environment: Environment,
        request_timeout: float,
        logger: Logger,
        locate_locally: LocalLookup | None = None,
        version: Callable[[], int] = lambda: versions.NEWEST,
        settings: SettingsCache | None = None,
        mail: bool = False,
        shard_map: ShardMap | None = None,
    ) -> None:
        self._settings = settings = settings or SettingsCache(ShopConfig())
        self._mail = mail
        self._catalogue = catalogue
        self._version = version
        self._clock = environment.clock
        self._request_timeout = request_timeout
        self._forwarder = forwarder = Forwarder(
            topology, groups, environment, shard_map
        )
        rights = RightsChecker(forwarder.inventory, forwarder.shards)
        ids = ShardIds(forwarder.shards, shard_map)
        self._feed = OrderFeed(
            forwarder.inventory, ids, environment.clock, request_timeout
        )
        self.tracker = ItemTracker(catalogue, forwarder.inventory, self._clock)
        self._items = CatalogueRoutes(
            forwarder, rights, self.tracker, environment.clock, logger
        )
        accounts = AccountRoutes(
            forwarder, rights, settings, environment.clock, locate_locally
        )
        orders = OrderRoutes(
            forwarder, ids, rights, self._feed, environment.clock, logger
        )
        records = PaymentRecords(forwarder.inventory, ids, self._clock, request_timeout)
        self.stripe = make_stripe_service(
            environment,
            records,
            settings.config.url,
            logger,
            lambda: settings.current.language,
        )
        payments = PaymentRoutes(
            forwarder, rights, orders, records, self.stripe, settings, self._clock
        )
        staff = StaffRoutes(forwarder, rights, accounts, environment)
        currency = ShopCurrency(
            settings.config, first_version_from(forwarder.inventory)
        )
        self._settings_routes = SettingsRoutes(staff.forward, settings, currency)
        overview = OverviewRoutes(
            forwarder, rights, catalogue, self._settings, environment
        )
        generic_routes: dict[Via, Handler] = {
            "session": self._forward_by_session,
            "account": accounts.forward,
            "order": orders.forward,
            "catalogue": self._items.forward,
            "inventory": staff.forward,
        }
        handlers: dict[str, Handler] = {
            **{
                name: generic_routes[call.via]
                for name, call in CALLS.items()
                if call.via
            },
            **accounts.handlers,
            **self._items.handlers,
            **orders.handlers,
            **payments.handlers,
            **staff.handlers,
            **overview.handlers,
            **SearchRoutes(forwarder.inventory, rights, settings).handlers,
            **PageRoutes(forwarder, rights, environment).handlers,
            **QuoteRoutes(forwarder).handlers,
            "add_to_cart": self._add_items,
            "set_quantity": self._add_items,
            "merge_cart": self._add_items,
            "checkout": self._checkout,
            "get_shop": self._get_shop,
            "list_languages": list_languages,
            **self._settings_routes.handlers,
        }
        guesses = GuessLimit(environment.clock)
        handlers |= {
            name: guesses.wrap(handlers[name]) for name in ("quote", "checkout")
        }
        gate = ReleaseGate(topology, groups, self._clock, shard_map)
        handlers = gate.wrap(handlers, rights)
        self.users = users = SessionUserCache(self._session_user)
        audited = Audit(users, environment.clock, logger).wrap(handlers)
        self._handlers = CallRateLimits(
            settings.config, users, rights, environment.clock
        ).wrap(audited)

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. Errors have one of the codes in ``docs/protocol.md``."""
        handler = self._handlers.get(request.call)
        if handler is None:
            return fail(ApiError("bad_request", f"there is no call {request.call!r}"))
        deadline = self._clock.seconds() + self._request_timeout
        try:
            args = CALLS[request.call].decode(bytes(request.args), trusted=False)
            response: Any = handler(RequestContext(request, caller, args, deadline))
        except Exception:
            return fail()
        return ensureDeferred(response)

    def stop(self) -> None:
        """End all subscriptions. This does not stop the clients or catalogue cache."""
        self._items.stop()
        self._feed.stop()
        self.tracker.stop()

    async def find_shard(self, context: RequestContext) -> Client:
        """Return the shard that issued the request's session."""
        return await self._forwarder.find_shard(context)

    async def _session_user(self, context: RequestContext) -> str:
        request = context.request
        response = await self._forwarder.group_of(request).call(
            "whoami", session=request.session, resend=True, deadline=context.deadline
        )
        return str(msgspec.json.decode(response)["user"])

    def _forward_by_session(
        self, context: RequestContext, args: Any = None
    ) -> Deferred[Any]:
        """Forward the request to the group that issued the session."""
        request, forwarder = context.request, self._forwarder
        call = CALLS[request.call]
        if call.access == "shopper":
            group = forwarder.shard_of(request)
        elif call.access == "operator":
            group = forwarder.require_inventory_session(request)
        else:
            group = forwarder.group_of(request)
        response = forwarder.forward(
            context, group, args, write=call.command is not None
        )
        if call.response is not PricedCart:
            return response
        return response.addCallback(self._price_response, context.deadline)

    # --- Carts and orders --------------------------------------------------------

    def price_cart(
        self, cart: ShardCart, items: Mapping[str, Item | None], *, stale: bool = False
    ) -> PricedCart:
        """Add names, prices and the total to a cart that a shard returned."""
        return price_cart(
            cart,
            items,
            self._settings.current,
            self._version(),
            inventory_version=self._settings.inventory_version,
            stale=stale,
        )

    def _price_response(
        self, response: msgspec.Raw, deadline: float
    ) -> PricedCart | Deferred[PricedCart]:
        cart = decode_cart(response)
        if not self._settings.is_loading:
            if self._catalogue.complete:
                return self.price_cart(cart, self._catalogue.items)
            items = self._catalogue.lookup(cart.item_ids)
            if len(items) == len(cart.items):
                return self.price_cart(cart, items)
        return ensureDeferred(self._load_and_price(cart, deadline))

    async def _load_and_price(self, cart: ShardCart, deadline: float) -> PricedCart:
        """Price a cart after fetching its items.

        The cart may just have been changed, so a failed fetch must not cause an error
        (S10). It marks the cart as stale.
        """
        if self._settings.is_loading:
            await self._settings.get()
        items = await self.tracker.load(cart.item_ids, deadline)
        return self.price_cart(cart, items, stale=len(items) < len(cart.items))

    def _add_items(self, context: RequestContext) -> Deferred[PricedCart]:
        """Forward a call that adds one item, or a list of items, to a cart."""
        catalogue = self._catalogue
        lines = getattr(context.args, "items", (context.args,))
        for line in lines:
            if line.quantity and not catalogue.has_item(line.item):
                ids = [line.item for line in lines if line.quantity]
                return ensureDeferred(self._add_uncached(context, ids))
        return self._forward_by_session(context)

    async def _add_uncached(
        self, context: RequestContext, ids: list[str]
    ) -> PricedCart:
        self._forwarder.shard_of(context.request)  # Fetch nothing without a session.
        args = None
        items: Mapping[str, Item | None] = {}
        if self._catalogue.ready:
            # Leave the shard at least half of the time.
            halfway = (self._clock.seconds() + context.deadline) / 2
            items = await self.tracker.load(ids, halfway)
        if any((item := items.get(each)) is None or item.hidden for each in ids):
            # The item may be newer than the cache, so have the shard check with the
            # inventory. The shard also recognises a retry of an add that succeeded.
            args = {**msgspec.to_builtins(context.args), "unchecked": True}
        cart: PricedCart = await self._forward_by_session(context, args)
        return cart

    def _checkout(self, context: RequestContext) -> Deferred[msgspec.Raw]:
        shard = self._forwarder.shard_of(context.request)
        response = self._forwarder.forward(context, shard, write=True)
        return response.addErrback(self._price_cart_in_error, context.deadline)

    def _price_cart_in_error(self, failure: Failure, deadline: float) -> Any:
        error = failure.value
        if not (isinstance(error, ApiError) and (bare := error.details.get("cart"))):
            return failure

        async def raise_with_prices() -> None:
            cart = await self._load_and_price(
                msgspec.convert(bare, ShardCart), deadline
            )
            error.details["cart"] = msgspec.to_builtins(cart)
            raise error

        return ensureDeferred(raise_with_prices())

    # --- Settings ----------------------------------------------------------------

    async def _get_shop(self, context: RequestContext) -> object:
        settings = await self._settings.get()
        if not settings.version:
            settings = await self._settings_routes.from_file(context.deadline)
        return shop_info(settings, mail=self._mail, stripe=self.stripe is not None)
