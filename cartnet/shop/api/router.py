"""The router, through which every balancer and console serves the whole shop API."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

import msgspec
from twisted.internet.defer import Deferred, ensureDeferred, fail

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.config.shop import Shop
from cartnet.shop.accounts.rights import Rights
from cartnet.shop.accounts.routes import AccountRoutes
from cartnet.shop.accounts.session_cache import Users
from cartnet.shop.accounts.staff_routes import StaffRoutes
from cartnet.shop.api.audit import Audit
from cartnet.shop.api.call import Via
from cartnet.shop.api.definitions import CALLS
from cartnet.shop.api.forwarder import Routing
from cartnet.shop.api.rate_limits import Rates
from cartnet.shop.api.request_context import Asked, Method
from cartnet.shop.api.responses import PricedCart
from cartnet.shop.api.shop_info import info_of
from cartnet.shop.catalogue.routes import CatalogueRoutes
from cartnet.shop.orders.feed import OrderFeed
from cartnet.shop.orders.routes import OrderRoutes
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.pricing.cart_prices import priced
from cartnet.shop.pricing.shop_currency import ShopCurrency, ask_origin

if TYPE_CHECKING:
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Seams
    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.cluster.topology import Topology
    from cartnet.replication.replica.interfaces import Caller
    from cartnet.replication.rpc.requests import Request
    from cartnet.shop.accounts.shard_locator import Located
    from cartnet.shop.api.missing_shards import ShardCheck
    from cartnet.shop.catalogue.cache import Catalogue


class Router:
    """Validates each call, and routes it to the group that has the data.

    :ivar users: A cache of the users of the sessions that it has seen.
    :param groups: A client for each group of the topology, by name.
    :param catalogue: This balancer's cache of the catalogue.
    :param request_timeout: The time limit for a request, in seconds.
    :param locate_locally: Looks a username up in this balancer's own copy of the
        directory.
    :param version: Returns the format version that all balancers support. A console,
        which has no peers, uses the newest.
    :param shop: The shop's settings.
    :param mail: Whether the shop mails password reset links.
    :param shard_check: Knows the shards that the configuration lacks.
    """

    def __init__(
        self,
        topology: Topology,
        groups: Mapping[str, Client],
        catalogue: Catalogue,
        seams: Seams,
        request_timeout: float,
        logger: Logger,
        located: Located | None = None,
        version: Callable[[], int] = lambda: versions.NEWEST,
        shop: Shop | None = None,
        mail: bool = False,
        shard_check: ShardCheck | None = None,
    ) -> None:
        self._shop = shop or Shop()
        self._mail = mail
        self._catalogue = catalogue
        self._version = version
        self._clock = seams.clock
        self._request_timeout = request_timeout
        self._routing = routing = Routing(topology, groups, seams, shard_check)
        self._currency = ShopCurrency(self._shop, ask_origin(routing.inventory))
        rights = Rights(routing.inventory, routing.shards)
        ids = ShardIds(routing.shards, shard_check)
        self._feed = OrderFeed(routing.inventory, ids, seams.clock, request_timeout)
        self._items = CatalogueRoutes(routing, rights, catalogue, seams.clock, logger)
        accounts = AccountRoutes(routing, rights, self._shop, seams.clock, located)
        orders = OrderRoutes(routing, ids, rights, self._feed, seams.clock, logger)
        staff = StaffRoutes(routing, rights, accounts, seams)
        ways: dict[Via, Method] = {
            "session": self._pass_on,
            "account": accounts.pass_on,
            "order": orders.pass_on,
            "catalogue": self._items.pass_on,
            "inventory": staff.pass_on,
        }
        methods: dict[str, Method] = {
            **{name: ways[call.via] for name, call in CALLS.items() if call.via},
            **accounts.methods,
            **self._items.methods,
            **orders.methods,
            **staff.methods,
            "add_to_cart": self._put,
            "set_quantity": self._put,
            "merge_cart": self._put,
            "checkout": self._checkout,
            "get_shop": self._get_shop,
        }
        self.users = users = Users(self._whose)
        audited = Audit(users, seams.clock, logger).around(methods)
        self._methods = Rates(self._shop, users, rights, seams.clock).around(audited)

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. Errors have one of the codes in ``docs/protocol.md``."""
        method = self._methods.get(request.call)
        if method is None:
            return fail(Refused("bad_request", f"there is no call {request.call!r}"))
        deadline = self._clock.seconds() + self._request_timeout
        try:
            args = CALLS[request.call].decode(bytes(request.args), trusted=False)
            answer: Any = method(Asked(request, caller, args, deadline))
        except Exception:
            return fail()
        return ensureDeferred(answer)

    def stop(self) -> None:
        """End all watches. The clients and the catalogue cache are stopped by their
        owner.
        """
        self._items.stop()
        self._feed.stop()

    def shard_of(self, request: Request) -> Client:
        """Return the shard that issued the request's session."""
        return self._routing.shard_of(request)

    async def _whose(self, asked: Asked) -> str:
        request = asked.request
        answer = await self._routing.group_of(request).call(
            "whoami", session=request.session, resend=True, deadline=asked.deadline
        )
        return str(msgspec.json.decode(answer)["user"])

    def _pass_on(self, asked: Asked, args: Any = None) -> Deferred[Any]:
        """Forward the request to the group that issued the session."""
        request, routing = asked.request, self._routing
        call = CALLS[request.call]
        if call.asker == "shopper":
            group = routing.shard_of(request)
        elif call.asker == "operator":
            group = routing.operators_group(request)
        else:
            group = routing.group_of(request)
        answer = routing.forward(asked, group, args, write=call.command is not None)
        return answer.addCallback(self.priced) if call.answer is PricedCart else answer

    # --- Carts and orders --------------------------------------------------------

    def priced(self, cart: msgspec.Raw) -> PricedCart:
        """Add names, prices and the total to a cart that a shard returned."""
        items = self._catalogue.items
        return priced(cart, items, self._shop.terms, self._version())

    def _put(self, asked: Asked) -> Deferred[PricedCart]:
        """Forward a call that adds one item, or a list of items, to a cart."""
        for line in getattr(asked.args, "items", (asked.args,)):
            if line.quantity and not self._catalogue.known(line.item):
                # The item may be newer than the cache, so have the shard check with the
                # inventory.
                unchecked = {**msgspec.to_builtins(asked.args), "unchecked": True}
                return self._pass_on(asked, unchecked)
        return self._pass_on(asked)

    def _checkout(self, asked: Asked) -> Deferred[msgspec.Raw]:
        shard = self._routing.shard_of(asked.request)
        answer = self._routing.forward(asked, shard, write=True)
        return answer.addErrback(self._with_prices)

    def _with_prices(self, failure: Failure) -> Failure:
        refused = failure.value
        if isinstance(refused, Refused) and (cart := refused.details.get("cart")):
            bare = msgspec.Raw(msgspec.json.encode(cart))
            refused.details["cart"] = msgspec.to_builtins(self.priced(bare))
        return failure

    async def _get_shop(self, asked: Asked) -> object:
        currency = await self._currency.get(asked.deadline)
        return info_of(self._shop, currency, self._mail)
