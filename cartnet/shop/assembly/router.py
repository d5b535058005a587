"""The router, through which every balancer and web server serves the whole shop API."""

from collections.abc import Mapping
from typing import Any

from twisted.internet.defer import Deferred, ensureDeferred, fail
from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.replication.client.interfaces import Client
from cartnet.replication.cluster.topology import Topology
from cartnet.replication.replica.interfaces import Caller
from cartnet.replication.rpc.requests import Request
from cartnet.shop.accounts.calls import CREATE_GUEST
from cartnet.shop.accounts.shard_locator import LocalLookup
from cartnet.shop.api.audit import Audit
from cartnet.shop.api.call import AnyCall
from cartnet.shop.api.identity import WHOAMI
from cartnet.shop.api.request_context import Handler, RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.api.session_cache import SessionUserCache
from cartnet.shop.assembly.definitions import ROUTED
from cartnet.shop.assembly.feature import InRouter
from cartnet.shop.assembly.features import FEATURES
from cartnet.shop.assembly.purchase_steps import SHARD_STEPS, SHOP_STEPS
from cartnet.shop.assembly.rate_limits import CallRateLimits
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.catalogue.cache_tracker import ItemTracker
from cartnet.shop.checkout.failures import CheckoutFailures
from cartnet.shop.discounts.guess_limit import GuessLimit
from cartnet.shop.notifications.mails.mail_logo import LogoCache
from cartnet.shop.orders import missing_state
from cartnet.shop.orders.feed import OrderFeed
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.payments.records import PaymentRecords
from cartnet.shop.payments.stripe.service import make_stripe_service
from cartnet.shop.pricing.cart_pricer import CartPricer
from cartnet.shop.routing.forwarder import Forwarder
from cartnet.shop.routing.routes import Routes
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.settings.shop_currency import ShopCurrency, first_version_from
from cartnet.shop.shards.follower import ShardMap
from cartnet.shop.shards.release_gate import ReleaseGate


class Router:
    """Validates each call, and routes it to the Raft group that has the data.

    :ivar users: A cache of the username behind each recently seen session.
    :ivar tracker: Keeps the catalogue items that carts and subscribers need up to date.
    :ivar rate_limits: The configured limits on calls per minute.
    :ivar pricer: Adds names and prices to carts.
    :ivar stripe: The service for card payments, or None if the shop takes none.
    :param groups: A client for each group, by name.
    :param catalogue: This balancer's cache of the catalogue.
    :param request_timeout: The time limit for a request, in seconds.
    :param locate_locally: Looks a username up in this balancer's own copy of the
        username-to-shard directory.
    :param settings: This process's copy of the shop's settings.
    :param mail: Whether the shop mails password reset links.
    :param shard_map: This process's copy of the shard map; None on PostgreSQL.
    :param checkout_failures: Records the outcome of each step of a purchase.
    :param logos: Provides the logo for previews of mails.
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
        settings: SettingsCache | None = None,
        mail: bool = False,
        shard_map: ShardMap | None = None,
        checkout_failures: CheckoutFailures | None = None,
        logos: LogoCache | None = None,
    ) -> None:
        settings = settings or SettingsCache(ShopConfig())
        failures = checkout_failures or CheckoutFailures(environment.real_clock)
        self._clock = clock = environment.clock
        self._request_timeout = request_timeout
        self._forwarder = forwarder = Forwarder(
            topology, groups, environment, shard_map
        )
        inventory = forwarder.inventory
        self._routes = routes = Routes(forwarder)
        ids = ShardIds(forwarder.shards, shard_map)
        self._feed = OrderFeed(inventory, ids, clock, request_timeout)
        self.tracker = ItemTracker(catalogue, inventory, clock)
        self.pricer = CartPricer(self.tracker, settings)
        records = PaymentRecords(inventory, ids, clock, request_timeout)
        self.stripe = make_stripe_service(
            environment,
            records,
            settings.config.url,
            logger,
            lambda: settings.current.language,
            failures.cards,
            lambda: settings.current.statistics != "off",
        )
        shared = InRouter(
            routes=routes,
            environment=environment,
            logger=logger,
            settings=settings,
            currency=ShopCurrency(settings.config, first_version_from(inventory)),
            locate_locally=locate_locally,
            mail=mail,
            tracker=self.tracker,
            pricer=self.pricer,
            guesses=GuessLimit(environment.real_clock),
            shard_ids=ids,
            order_feed=self._feed,
            payments=records,
            stripe=self.stripe,
            logos=logos,
        )
        for feature in FEATURES:
            if feature.in_router is not None:
                feature.in_router(shared)
        self.users = SessionUserCache(self._session_user)
        self._create_guest = routes.replace(CREATE_GUEST, self._create_known_guest)
        gate = ReleaseGate(topology, groups, clock, shard_map)
        audit = Audit(self.users, clock, logger)
        limits = CallRateLimits(
            settings.config, self.users, routes.rights, environment.real_clock
        )
        self.rate_limits = limits
        self._routed: dict[str, tuple[AnyCall, Handler]] = {}
        for name, call in ROUTED.items():
            route = gate.wrap(call, routes.find(call), routes.is_staff)
            route = missing_state.wrap(call, routes.admit_packers(call, route))
            if call in SHARD_STEPS:
                needs_session = call.access != "anyone"
                shards = forwarder.shards
                route = failures.wrap(name, route, shards, needs_session=needs_session)
            elif call in SHOP_STEPS:
                route = failures.wrap(name, route, None)
            self._routed[name] = call, limits.wrap(name, audit.wrap(call, route))

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. Errors have one of the documented codes."""
        routed = self._routed.get(request.call)
        if routed is None:
            return fail(ApiError("bad_request", f"there is no call {request.call!r}"))
        call, route = routed
        deadline = self._clock.seconds() + self._request_timeout
        try:
            args = call.decode(bytes(request.args), trusted=False)
            response: Any = route(RequestContext(request, caller, call, args, deadline))
        except Exception:
            return fail()
        return ensureDeferred(response)

    def stop(self) -> None:
        """End all subscriptions. This does not stop the clients or catalogue cache."""
        for stop in self._routes.on_stop:
            stop()
        self._feed.stop()
        self.tracker.stop()

    async def find_shard(self, context: RequestContext) -> Client:
        """Return the shard that issued the request's session."""
        return await self._forwarder.find_shard(context)

    async def _create_known_guest(self, context: RequestContext[Any]) -> Any:
        """Create a guest, and cache her name for the limits per account."""
        response: Any = await self._create_guest(context)
        guest = CREATE_GUEST.decode_response(response)
        self.users.put(guest.session, guest.user)
        return response

    async def _session_user(self, context: RequestContext) -> str:
        request = context.request
        group = self._forwarder.group_of(request)
        whoami = await send(
            group.call,
            WHOAMI.bind(None),
            session=request.session,
            resend=True,
            deadline=context.deadline,
        )
        return str(whoami.user)
