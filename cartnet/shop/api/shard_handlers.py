"""Assembles a shard's handlers and leader tasks from the features."""

from __future__ import annotations

from base64 import urlsafe_b64encode
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import astuple, replace
from twisted.internet.defer import Deferred

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED, group_id, time_at
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.handlers import CustomerAccountHandlers, MailLink
from cartnet.shop.accounts.logins import Logins
from cartnet.shop.api.capabilities import CHECKOUT_ARGUMENTS_SINCE, checkout_arguments
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.leader_tasks import LeaderTasks
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.commands import AddToCart, MergeCart, SetQuantity
from cartnet.shop.carts.feed import CartFeed
from cartnet.shop.carts.results import Cart, CartFrozen
from cartnet.shop.carts.tables import CartRow
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.checkout.coordinator import Coordinator, LeadershipLostError
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.checkout.saga import Superseded
from cartnet.shop.machines.commands import KeyedCommand
from cartnet.shop.machines.shard import known_result
from cartnet.shop.orders import contacts
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.event_reports import EventReporter
from cartnet.shop.orders.handlers import OrderHandlers
from cartnet.shop.orders.results import Contact, Order
from cartnet.shop.orders.views import for_customer
from cartnet.shop.pricing.shop_currency import (
    CurrencyRecorder,
    ShopCurrency,
    first_version_from,
)

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Environment
    from cartnet.config.shop import ShopConfig
    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.objects.machine import CommandResult
    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables
    from cartnet.replication.replica.interfaces import Caller
    from cartnet.replication.rpc.requests import Request
    from cartnet.shop.accounts.passwords import Passwords
    from cartnet.shop.checkout.saga import SagaOutcome


ANY_ITEM: Final = "A"
"""The item looked up to probe the inventory's leader. It need not exist."""

ACCESS_KEY_BYTES: Final = 18


class ShardHandlers:
    """Handles a shard's calls on one replica. The leader also finishes checkouts.

    :param inventory: The client of the inventory.
    :param passwords: The password hasher, which all replicas of this process share.
    :param shop: The shop's settings.
    :param mail_link: None if the shop sends no mail.
    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        environment: Environment,
        inventory: Client,
        passwords: Passwords,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
        shop: ShopConfig,
        mail_link: MailLink | None = None,
    ) -> None:
        self._environment = environment
        self._store = store
        self._inventory = inventory
        self._shop = shop
        self._coordinator = Coordinator(
            store,
            inventory,
            environment.clock,
            environment.random,
            request_timeout,
            logger,
            on_fatal_error,
            shop.terms,
        )
        self._feed = CartFeed(
            store, environment.clock, request_timeout, logger, on_fatal_error
        )
        self._reports = EventReporter(
            store, inventory, environment, request_timeout, logger, on_fatal_error
        )
        handling = OrderHandlers(self._coordinator)
        people = CustomerAccountHandlers(environment, shop, mail_link)
        self._currency = ShopCurrency(shop, first_version_from(inventory))
        recorder = CurrencyRecorder(
            self._currency, store, environment.clock, request_timeout
        )
        self._leader_tasks = LeaderTasks(
            store,
            environment,
            request_timeout,
            logger,
            on_fatal_error,
            after=(recorder.record,),
        )
        # The lambdas defer the lookup of `_logins`, which needs the dispatcher.
        self._dispatcher = Dispatcher(
            store,
            environment,
            request_timeout,
            logger,
            on_fatal_error,
            public={
                "logout": lambda context: self._logins.logout(context),
                "whoami": lambda context: self._logins.whoami(context),
                "get_cart": self._get_cart,
                "add_to_cart": self._change_cart,
                "set_quantity": self._change_cart,
                "remove_from_cart": self._change_cart,
                "merge_cart": self._merge,
                "checkout": self._checkout,
                **handling.public,
                **people.public,
            },
            internal={
                "login": lambda context: self._logins.login(context),
                "watch_cart": self._watch_cart,
                **handling.internal,
                **people.internal,
            },
            idle_minutes=shop.idle_minutes,
        )
        handling.dispatcher = people.dispatcher = self._dispatcher
        self._logins = Logins(self._dispatcher, passwords, store.group.name, logger)
        people.logins = self._logins

    # --- Called by the replica -------------------------------------------------------

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. Errors are :class:`~cartnet.base.errors.ApiError`
        failures.
        """
        return self._dispatcher.dispatch(request, caller)

    def on_elected(self) -> None:
        """Start the leader's tasks, and resume the pending orders."""
        self._leader_tasks.on_elected()
        if not self._store.atomic_checkout:
            self._coordinator.on_elected()
            self._reports.on_elected()

    def on_step_down(self) -> None:
        """Stop the leader's tasks. The next leader resumes the pending orders."""
        self._leader_tasks.on_step_down()
        self._coordinator.on_step_down()

    def on_applied(self, index: int) -> None:
        """Notify the cart feed and the event reporter that entries were applied."""
        self._feed.applied()
        if not self._store.atomic_checkout:
            self._reports.applied()

    def stop(self) -> None:
        """Cancel all requests, watches and tasks."""
        self.on_step_down()
        self._dispatcher.stop()
        self._feed.stop()
        self._reports.stop()

    # --- Carts -----------------------------------------------------------------------

    def _get_cart(self, context: RequestContext) -> Awaitable[object]:
        user = self._dispatcher.user_query(context)

        def query(tables: Tables) -> Cart:
            return self._shown(carts.find(tables, user(tables)))

        if context.request.stale:
            return self._dispatcher.read_response(context, query)
        return self._store.read(query)

    def _shown(self, cart: CartRow) -> Cart:
        return carts.to_response(cart, checkout_arguments(self._store.version))

    async def _watch_cart(self, context: RequestContext) -> object:
        session, user = (
            self._dispatcher.session_hash(context),
            self._dispatcher.user_query(context),
        )
        known = self._store.read(user, stale=True)
        try:
            await self._dispatcher.wait_until(context.deadline, known, _not_known)
        except ApiError as error:
            if error.code != "unauthenticated":
                raise
            if not self._store.is_leader:
                # This follower may not have applied the login yet.
                raise _not_known() from None
            await self._dispatcher.read_linearizable(context, user)
        return WatchResult(lambda sink: self._feed.subscribe(session, sink))

    async def _have_unchecked(self, context: RequestContext) -> Cart:
        """Check with the inventory that the item exists, then add it to the cart."""
        command = self._command(context)
        assert isinstance(command, AddToCart | SetQuantity)
        # A retry gets its stored outcome even if the item has been removed since. On
        # PostgreSQL only writes wait for the standby, so there the command itself looks
        # the key up.
        result = (
            None
            if self._store.atomic_checkout
            else await self._recall(context, command)
        )
        if isinstance(result, CommandRejected):
            result.raise_()
        if result is not None:
            assert isinstance(result, CartRow)
            return self._shown(result)
        unknown = not await self._is_sold(context, command.item)
        return await self._change_in_time(
            context, replace(command, unknown_item=unknown)
        )

    async def _merge(self, context: RequestContext) -> Cart:
        """Add several items atomically, after looking up any unchecked ones."""
        command = self._command(context)
        assert isinstance(command, MergeCart)
        if context.args.unchecked:
            result = (
                None
                if self._store.atomic_checkout
                else await self._recall(context, command)
            )
            if isinstance(result, CommandRejected):
                result.raise_()
            if result is None:
                items = [each.item for each in command.items]
                unknown = [
                    each for each in items if not await self._is_sold(context, each)
                ]
                command = replace(command, unknown_items=tuple(unknown))
        return await self._change_in_time(context, command)

    async def _is_sold(self, context: RequestContext, item: str) -> bool:
        result = await self._ask_inventory(context, item, lambda: _unchecked(item))
        return msgspec.json.decode(result)["item"] is not None

    def _command(self, context: RequestContext) -> KeyedCommand:
        return self._dispatcher.build_command(
            context, self._dispatcher.session_hash(context)
        )

    def _change_cart(self, context: RequestContext) -> Awaitable[Cart]:
        if getattr(context.args, "unchecked", False):
            return self._have_unchecked(context)
        command = self._command(context)
        proposed = self._store.propose(command)
        return proposed.addCallback(self._changed, context, command)

    def _changed(
        self, result: CommandResult, context: RequestContext, command: KeyedCommand
    ) -> Cart | Deferred[Cart]:
        if isinstance(result, CartRow):
            return self._shown(result)
        if isinstance(result, CommandRejected):
            result.raise_()
        assert isinstance(result, CartFrozen)
        return Deferred.fromCoroutine(self._change_thawed(context, command, result))

    async def _change_thawed(
        self, context: RequestContext, command: KeyedCommand, frozen: CartFrozen
    ) -> Cart:
        await self._thawed(context, frozen)
        return await self._change_in_time(context, command)

    async def _change_in_time(
        self, context: RequestContext, command: KeyedCommand
    ) -> Cart:
        result = await self._propose_thawed(context, command)
        assert isinstance(result, CartRow)
        return self._shown(result)

    async def _propose_thawed(
        self, context: RequestContext, command: KeyedCommand
    ) -> CommandResult:
        """Propose a cart command. While a checkout has frozen the cart, wait and retry.

        A command that finds the cart frozen has no effect. If the wait times out, the
        error is therefore ``unavailable``, which means that nothing was done.
        """
        while True:
            result = await self._dispatcher.propose(command, context.deadline)
            if not isinstance(result, CartFrozen):
                return result
            await self._thawed(context, result)

    async def _thawed(self, context: RequestContext, frozen: CartFrozen) -> None:
        """Wait until the checkout that has frozen the cart is finished."""
        try:
            ended = self._coordinator.wait_for_checkout(frozen.order)
            await self._dispatcher.wait_until(context.deadline, ended, _frozen)
        except LeadershipLostError:
            raise self._not_leader() from None
        if self._environment.clock.seconds() >= context.deadline:
            raise _frozen()

    def _not_leader(self) -> ApiError:
        leader = self._store.leader
        address = None
        if leader is not None and leader != self._store.name:
            address = self._store.group.member(leader).address
        return ApiError(
            "not_leader", "this replica leads no longer", {"leader": address}
        )

    # --- Orders ----------------------------------------------------------------------

    async def _checkout(self, context: RequestContext) -> object:
        try:
            return await self._check_out(context)
        except ApiError as error:
            if (cart := error.details.get("cart")) is not None:
                # The client replaces its cart with this one, so it must be complete.
                takes = checkout_arguments(self._store.version)
                now = replace(msgspec.convert(cart, Cart), checkout_takes=takes)
                error.details["cart"] = msgspec.to_builtins(now)
            raise

    async def _check_out(self, context: RequestContext) -> Order:
        session, contact = self._dispatcher.session_hash(context), context.args.contact
        who = None if contact is None else Contact(*astuple(contact))
        command = BeginCheckout(
            session=session,
            key=context.request.key,
            expected_total=context.args.expected_total,
            cart_version=context.args.version,
            contact=None if who is None else contacts.encode(who),
            found_by=None if who is None else contacts.search_text(who),
        )
        if self._store.version >= versions.V7:
            currency = await self._currency.get(context.deadline)
            drawn = self._environment.token_bytes(ACCESS_KEY_BYTES)
            command = replace(
                command,
                access_key=urlsafe_b64encode(drawn).decode(),
                currency=currency.code,
                decimals=currency.decimals,
            )
        result: CommandResult | SagaOutcome | None = None
        decides = self._store.atomic_checkout or self._coordinator.has_recent_decision
        error = self._not_taken(context) or await self._holds_too_much(context)
        if not decides or error is not None:
            # A retry gets its stored outcome, even if a new checkout would be rejected
            # now.
            result = await self._recall(context, command)
            if result is None:
                if error is not None:
                    raise error
                # Do not freeze the cart if the inventory cannot decide soon (L5).
                await self._ask_inventory(context, ANY_ITEM, _no_inventory)
        if result is None:
            result = await self._propose_thawed(context, command)
        if isinstance(result, CheckoutBegun):
            result = await self._outcome(context, result)
        if isinstance(result, Superseded):
            result = await self._as_finished(context, command)
        if isinstance(result, CommandRejected):
            result.raise_()
        if not isinstance(result, Order):
            raise _undecided()
        return for_customer(result)

    def _not_taken(self, context: RequestContext) -> ApiError | None:
        """Return an error if the format version or the shop's settings rule the call
        out.
        """
        args, version = context.args, self._store.version
        for name in CHECKOUT_ARGUMENTS_SINCE:
            if getattr(args, name) is not None and name not in checkout_arguments(
                version
            ):
                # A follower of an older release could not apply it.
                return ApiError(
                    "bad_request",
                    f"checkout takes no {name} before this shard's upgrade has ended:"
                    " leave it out until then",
                )
        if version < versions.V4_FULFILMENT:
            if self._shop.terms.is_customised:
                return ApiError(
                    "unavailable",
                    "this shard is still being upgraded: it can sell on the shop's"
                    " terms once that is done",
                )
            return None
        for name in self._shop.required_fields:
            if getattr(args.contact, name, None) is None:
                return ApiError(
                    "bad_request", f"contact.{name} is missing: this shop asks for it"
                )
        return None

    async def _holds_too_much(self, context: RequestContext) -> ApiError | None:
        """Return an error if the customer would have too many unpaid units."""
        most = self._shop.unpaid_pieces
        if most is None or not self._shop.terms.payment_seconds:
            return None
        user = self._dispatcher.user_query(context)

        def query(tables: Tables) -> str | None:
            wanted = orders.unpaid_units(tables, user(tables))
            for line in carts.find(tables, user(tables)).lines:
                wanted[line.item] += line.quantity
            return next((item for item in sorted(wanted) if wanted[item] > most), None)

        item = await self._dispatcher.read_linearizable(context, query)
        if item is None:
            return None
        return ApiError(
            "too_large",
            f"You may order {most} of {item} before you have paid for them: take fewer,"
            " or pay for your other orders first.",
            {"item": item, "most": most},
        )

    async def _recall(
        self, context: RequestContext, command: KeyedCommand
    ) -> CommandResult | None:
        """Return the command's stored outcome or early rejection, or None if it has
        none.
        """
        now = self._store.now()

        def query(tables: Tables) -> CommandResult | None:
            result = known_result(tables, command, time_at(tables, now))
            if result is None and group_id(tables) is None:
                return NOT_BOOTSTRAPPED
            return result

        return await self._dispatcher.read_linearizable(context, query)

    async def _as_finished(
        self, context: RequestContext, command: BeginCheckout
    ) -> CommandResult | None:
        """Look up, by its idempotency key, a checkout that another leader finished.

        The checkout has begun, so a failed lookup is reported as an unknown outcome.
        """
        try:
            result = await self._recall(context, command)
        except ApiError:
            raise _undecided() from None
        return None if result == accounts.UNAUTHENTICATED else result

    async def _ask_inventory(
        self, context: RequestContext, item: str, late: Callable[[], ApiError]
    ) -> msgspec.Raw:
        """Look an item up at the inventory's leader. Raise ``make_error()`` on any
        failure.
        """
        reached = self._inventory.call(
            "find_item", {"item": item}, resend=True, deadline=context.deadline
        )
        try:
            return await self._dispatcher.wait_until(context.deadline, reached, late)
        except ApiError:
            # Nothing has been written yet, so every failure is reported the same way.
            raise late() from None

    async def _outcome(
        self, context: RequestContext, begun: CheckoutBegun
    ) -> SagaOutcome:
        settled = self._coordinator.run_saga(begun)
        try:
            return await self._dispatcher.wait_until(
                context.deadline, settled, _undecided
            )
        except LeadershipLostError:
            # The next leader finishes the checkout.
            raise _undecided() from None


def _not_known() -> ApiError:
    return ApiError("unavailable", "the session is not known here yet: ask another")


def _frozen() -> ApiError:
    return ApiError(
        "unavailable",
        "a checkout of this cart is not decided yet: nothing was done, try again",
    )


def _unchecked(item: str) -> ApiError:
    return ApiError(
        "unavailable",
        f"whether there is an item {item} cannot be checked at the moment",
    )


def _no_inventory() -> ApiError:
    return ApiError(
        "unavailable",
        "the inventory does not answer: nothing was done, check out again later",
    )


def _undecided() -> ApiError:
    return ApiError(
        "timeout",
        "the checkout is not decided yet, and will be without your help: asking again"
        " with the same key finds out",
    )
