"""Assembles a shard's handlers and leader tasks from the features."""

from __future__ import annotations

from base64 import urlsafe_b64encode
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import astuple, replace
from twisted.internet.defer import Deferred

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.replication.objects.group import FORMING, group_id, time_at
from cartnet.replication.replica.interfaces import Watching
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.accounts.handlers import AccountCalls, MailLink
from cartnet.shop.accounts.logins import Logins
from cartnet.shop.api.capabilities import CHECKOUT, of_checkout
from cartnet.shop.api.dispatcher import Answering
from cartnet.shop.api.leader_tasks import Duties
from cartnet.shop.api.request_context import Asked
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.feed import CartFeed
from cartnet.shop.checkout.coordinator import Coordinator, DeposedError
from cartnet.shop.checkout.saga import Superseded
from cartnet.shop.machines import state
from cartnet.shop.machines.commands import (
    AddToCart,
    BeginCheckout,
    KeyedCommand,
    MergeCart,
    SetQuantity,
)
from cartnet.shop.machines.results import (
    Cart,
    CheckoutBegun,
    Contact,
    Frozen,
    Order,
    Refusal,
)
from cartnet.shop.machines.shard import remembered
from cartnet.shop.orders import contacts
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.event_reports import EventReports
from cartnet.shop.orders.handlers import OrderCalls
from cartnet.shop.orders.views import for_customer
from cartnet.shop.pricing.shop_currency import (
    CurrencyRecorder,
    ShopCurrency,
    ask_origin,
)

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Seams
    from cartnet.config.shop import Shop
    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables
    from cartnet.replication.replica.interfaces import Caller
    from cartnet.replication.rpc.requests import Request
    from cartnet.shop.accounts.passwords import Passwords
    from cartnet.shop.checkout.saga import Outcome
    from cartnet.shop.machines.results import Answer

ANY_ITEM: Final = "A"
"""The item looked up to probe the inventory's leader. It need not exist."""

ACCESS_KEY_BYTES: Final = 18


class ShardCalls:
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
        seams: Seams,
        inventory: Client,
        passwords: Passwords,
        request_timeout: float,
        logger: Logger,
        broken: Callable[[Failure], None],
        shop: Shop,
        mail_link: MailLink | None = None,
    ) -> None:
        self._seams = seams
        self._store = store
        self._inventory = inventory
        self._shop = shop
        self._coordinator = Coordinator(
            store,
            inventory,
            seams.clock,
            seams.random,
            request_timeout,
            logger,
            broken,
            shop.terms,
        )
        self._feed = CartFeed(store, seams.clock, request_timeout, logger, broken)
        self._reports = EventReports(
            store, inventory, seams, request_timeout, logger, broken
        )
        handling = OrderCalls(self._coordinator)
        people = AccountCalls(seams, shop, mail_link)
        self._currency = ShopCurrency(shop, ask_origin(inventory))
        recorder = CurrencyRecorder(self._currency, store, seams.clock, request_timeout)
        self._duties = Duties(
            store, seams, request_timeout, logger, broken, after=(recorder.record,)
        )
        # The lambdas defer the lookup of `_logins`, which needs the dispatcher.
        self._answering = Answering(
            store,
            seams,
            request_timeout,
            logger,
            broken,
            public={
                "logout": lambda asked: self._logins.logout(asked),
                "whoami": lambda asked: self._logins.whoami(asked),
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
                "login": lambda asked: self._logins.login(asked),
                "watch_cart": self._watch_cart,
                **handling.internal,
                **people.internal,
            },
            idle_minutes=shop.idle_minutes,
        )
        handling.answering = people.answering = self._answering
        self._logins = Logins(self._answering, passwords, store.group.name, logger)
        people.logins = self._logins

    # --- Called by the replica -------------------------------------------------------

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. Errors are :class:`~cartnet.base.errors.Refused`
        failures.
        """
        return self._answering.answer(request, caller)

    def led(self) -> None:
        """Start the leader's tasks, and resume the pending orders."""
        self._duties.led()
        if not self._store.settles:
            self._coordinator.led()
            self._reports.led()

    def deposed(self) -> None:
        """Stop the leader's tasks. The next leader resumes the pending orders."""
        self._duties.deposed()
        self._coordinator.deposed()

    def applied(self, index: int) -> None:
        """Notify the cart feed and the event reporter that entries were applied."""
        self._feed.applied()
        if not self._store.settles:
            self._reports.applied()

    def stop(self) -> None:
        """Cancel all requests, watches and tasks."""
        self.deposed()
        self._answering.stop()
        self._feed.stop()
        self._reports.stop()

    # --- Carts -----------------------------------------------------------------------

    def _get_cart(self, asked: Asked) -> Awaitable[object]:
        user = self._answering.user(asked)

        def query(tables: Tables) -> Cart:
            return self._shown(carts.find(tables, user(tables)))

        if asked.request.stale:
            return self._answering.shown(asked, query)
        return self._store.read(query)

    def _shown(self, cart: state.Cart) -> Cart:
        return carts.shown(cart, of_checkout(self._store.version))

    async def _watch_cart(self, asked: Asked) -> object:
        session, user = self._answering.session(asked), self._answering.user(asked)
        known = self._store.read(user, stale=True)
        try:
            await self._answering.until(asked.deadline, known, _not_known)
        except Refused as refused:
            if refused.code != "unauthenticated":
                raise
            if not self._store.leads:
                # This follower may not have applied the login yet.
                raise _not_known() from None
            await self._answering.read_now(asked, user)
        return Watching(lambda sink: self._feed.subscribe(session, sink))

    async def _have_unchecked(self, asked: Asked) -> Cart:
        """Check with the inventory that the item exists, then add it to the cart."""
        command = self._command(asked)
        assert isinstance(command, AddToCart | SetQuantity)
        # A retry gets its stored outcome even if the item has been removed since. On
        # PostgreSQL only writes wait for the standby, so there the command itself looks
        # the key up.
        answer = None if self._store.settles else await self._recall(asked, command)
        if isinstance(answer, Refusal):
            answer.raise_()
        if answer is not None:
            assert isinstance(answer, state.Cart)
            return self._shown(answer)
        unknown = not await self._is_sold(asked, command.item)
        return await self._change_in_time(asked, replace(command, unknown_item=unknown))

    async def _merge(self, asked: Asked) -> Cart:
        """Add several items atomically, after looking up any unchecked ones."""
        command = self._command(asked)
        assert isinstance(command, MergeCart)
        if asked.args.unchecked:
            answer = None if self._store.settles else await self._recall(asked, command)
            if isinstance(answer, Refusal):
                answer.raise_()
            if answer is None:
                items = [each.item for each in command.items]
                unknown = [
                    each for each in items if not await self._is_sold(asked, each)
                ]
                command = replace(command, unknown_items=tuple(unknown))
        return await self._change_in_time(asked, command)

    async def _is_sold(self, asked: Asked, item: str) -> bool:
        answer = await self._ask_inventory(asked, item, lambda: _unchecked(item))
        return msgspec.json.decode(answer)["item"] is not None

    def _command(self, asked: Asked) -> KeyedCommand:
        return self._answering.command(asked, self._answering.session(asked))

    def _change_cart(self, asked: Asked) -> Awaitable[Cart]:
        if getattr(asked.args, "unchecked", False):
            return self._have_unchecked(asked)
        command = self._command(asked)
        proposed = self._store.propose(command)
        return proposed.addCallback(self._changed, asked, command)

    def _changed(
        self, answer: Answer, asked: Asked, command: KeyedCommand
    ) -> Cart | Deferred[Cart]:
        if isinstance(answer, state.Cart):
            return self._shown(answer)
        if isinstance(answer, Refusal):
            answer.raise_()
        assert isinstance(answer, Frozen)
        return Deferred.fromCoroutine(self._change_thawed(asked, command, answer))

    async def _change_thawed(
        self, asked: Asked, command: KeyedCommand, frozen: Frozen
    ) -> Cart:
        await self._thawed(asked, frozen)
        return await self._change_in_time(asked, command)

    async def _change_in_time(self, asked: Asked, command: KeyedCommand) -> Cart:
        answer = await self._propose_thawed(asked, command)
        assert isinstance(answer, state.Cart)
        return self._shown(answer)

    async def _propose_thawed(self, asked: Asked, command: KeyedCommand) -> Answer:
        """Propose a cart command. While a checkout has frozen the cart, wait and retry.

        A command that finds the cart frozen has no effect. If the wait times out, the
        error is therefore ``unavailable``, which means that nothing was done.
        """
        while True:
            answer = await self._answering.propose(command, asked.deadline)
            if not isinstance(answer, Frozen):
                return answer
            await self._thawed(asked, answer)

    async def _thawed(self, asked: Asked, frozen: Frozen) -> None:
        """Wait until the checkout that has frozen the cart is finished."""
        try:
            ended = self._coordinator.ended(frozen.order)
            await self._answering.until(asked.deadline, ended, _frozen)
        except DeposedError:
            raise self._not_leader() from None
        if self._seams.clock.seconds() >= asked.deadline:
            raise _frozen()

    def _not_leader(self) -> Refused:
        leader = self._store.leader
        address = None
        if leader is not None and leader != self._store.name:
            address = self._store.group.member(leader).address
        return Refused(
            "not_leader", "this replica leads no longer", {"leader": address}
        )

    # --- Orders ----------------------------------------------------------------------

    async def _checkout(self, asked: Asked) -> object:
        try:
            return await self._check_out(asked)
        except Refused as refused:
            if (cart := refused.details.get("cart")) is not None:
                # The client replaces its cart with this one, so it must be complete.
                takes = of_checkout(self._store.version)
                now = replace(msgspec.convert(cart, Cart), checkout_takes=takes)
                refused.details["cart"] = msgspec.to_builtins(now)
            raise

    async def _check_out(self, asked: Asked) -> Order:
        session, contact = self._answering.session(asked), asked.args.contact
        who = None if contact is None else Contact(*astuple(contact))
        command = BeginCheckout(
            session=session,
            key=asked.request.key,
            expected_total=asked.args.expected_total,
            cart_version=asked.args.version,
            contact=None if who is None else contacts.stored(who),
            found_by=None if who is None else contacts.found_by(who),
        )
        if self._store.version >= versions.V7:
            currency = await self._currency.get(asked.deadline)
            drawn = self._seams.token_bytes(ACCESS_KEY_BYTES)
            command = replace(
                command,
                access_key=urlsafe_b64encode(drawn).decode(),
                currency=currency.code,
                decimals=currency.decimals,
            )
        answer: Answer | Outcome | None = None
        decides = self._store.settles or self._coordinator.decides
        refused = self._not_taken(asked) or await self._holds_too_much(asked)
        if not decides or refused is not None:
            # A retry gets its stored outcome, even if a new checkout would be rejected
            # now.
            answer = await self._recall(asked, command)
            if answer is None:
                if refused is not None:
                    raise refused
                # Do not freeze the cart if the inventory cannot decide soon (L5).
                await self._ask_inventory(asked, ANY_ITEM, _no_inventory)
        if answer is None:
            answer = await self._propose_thawed(asked, command)
        if isinstance(answer, CheckoutBegun):
            answer = await self._outcome(asked, answer)
        if isinstance(answer, Superseded):
            answer = await self._as_finished(asked, command)
        if isinstance(answer, Refusal):
            answer.raise_()
        if not isinstance(answer, Order):
            raise _undecided()
        return for_customer(answer)

    def _not_taken(self, asked: Asked) -> Refused | None:
        """Return an error if the format version or the shop's settings rule the call
        out.
        """
        args, version = asked.args, self._store.version
        for name in CHECKOUT:
            if getattr(args, name) is not None and name not in of_checkout(version):
                # A follower of an older release could not apply it.
                return Refused(
                    "bad_request",
                    f"checkout takes no {name} before this shard's upgrade has ended:"
                    " leave it out until then",
                )
        if version < versions.HANDLED:
            if self._shop.terms.special:
                return Refused(
                    "unavailable",
                    "this shard is still being upgraded: it can sell on the shop's"
                    " terms once that is done",
                )
            return None
        for name in self._shop.needs:
            if getattr(args.contact, name, None) is None:
                return Refused(
                    "bad_request", f"contact.{name} is missing: this shop asks for it"
                )
        return None

    async def _holds_too_much(self, asked: Asked) -> Refused | None:
        """Return an error if the customer would have too many unpaid units."""
        most = self._shop.unpaid_pieces
        if most is None or not self._shop.terms.payment_seconds:
            return None
        user = self._answering.user(asked)

        def query(tables: Tables) -> str | None:
            wanted = orders.unpaid(tables, user(tables))
            for line in carts.find(tables, user(tables)).lines:
                wanted[line.item] += line.quantity
            return next((item for item in sorted(wanted) if wanted[item] > most), None)

        item = await self._answering.read_now(asked, query)
        if item is None:
            return None
        return Refused(
            "too_large",
            f"You may order {most} of {item} before you have paid for them: take fewer,"
            " or pay for your other orders first.",
            {"item": item, "most": most},
        )

    async def _recall(self, asked: Asked, command: KeyedCommand) -> Answer | None:
        """Return the command's stored outcome or early rejection, or None if it has
        none.
        """
        now = self._store.now()

        def query(tables: Tables) -> Answer | None:
            answer = remembered(tables, command, time_at(tables, now))
            if answer is None and group_id(tables) is None:
                return FORMING
            return answer

        return await self._answering.read_now(asked, query)

    async def _as_finished(self, asked: Asked, command: BeginCheckout) -> Answer | None:
        """Look up, by its idempotency key, a checkout that another leader finished.

        The checkout has begun, so a failed lookup is reported as an unknown outcome.
        """
        try:
            answer = await self._recall(asked, command)
        except Refused:
            raise _undecided() from None
        return None if answer == accounts.UNAUTHENTICATED else answer

    async def _ask_inventory(
        self, asked: Asked, item: str, late: Callable[[], Refused]
    ) -> msgspec.Raw:
        """Look an item up at the inventory's leader. Raise ``make_error()`` on any
        failure.
        """
        reached = self._inventory.call(
            "find_item", {"item": item}, resend=True, deadline=asked.deadline
        )
        try:
            return await self._answering.until(asked.deadline, reached, late)
        except Refused:
            # Nothing has been written yet, so every failure is reported the same way.
            raise late() from None

    async def _outcome(self, asked: Asked, begun: CheckoutBegun) -> Outcome:
        settled = self._coordinator.settle(begun)
        try:
            return await self._answering.until(asked.deadline, settled, _undecided)
        except DeposedError:
            # The next leader finishes the checkout.
            raise _undecided() from None


def _not_known() -> Refused:
    return Refused("unavailable", "the session is not known here yet: ask another")


def _frozen() -> Refused:
    return Refused(
        "unavailable",
        "a checkout of this cart is not decided yet: nothing was done, try again",
    )


def _unchecked(item: str) -> Refused:
    return Refused(
        "unavailable",
        f"whether there is an item {item} cannot be checked at the moment",
    )


def _no_inventory() -> Refused:
    return Refused(
        "unavailable",
        "the inventory does not answer: nothing was done, check out again later",
    )


def _undecided() -> Refused:
    return Refused(
        "timeout",
        "the checkout is not decided yet, and will be without your help: asking again"
        " with the same key finds out",
    )
