"""Assembles the inventory's handlers and leader tasks from the features."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, TypeVar

from cartnet.base import versions
from cartnet.base.errors import ApiError
from cartnet.base.limits import ENTRIES_LOST_MAX
from cartnet.base.timeouts import pause
from cartnet.config.shop import ShopConfig
from cartnet.replication.objects.group import NOT_BOOTSTRAPPED, first_version, group_id
from cartnet.replication.replica.interfaces import WatchResult
from cartnet.shop.accounts.handlers import CommonAccountHandlers
from cartnet.shop.accounts.logins import Logins
from cartnet.shop.accounts.operator import OperatorAccount
from cartnet.shop.accounts.staff_handlers import StaffHandlers
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.leader_tasks import LeaderTasks
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.catalogue import stock_ledger
from cartnet.shop.catalogue.handlers import CatalogueHandlers, require_initialised
from cartnet.shop.checkout.commands import AllocateStock, Restock
from cartnet.shop.notifications import rules as undelivered
from cartnet.shop.notifications.commands import (
    PruneSubscribers,
    RetryMail,
    UpdateSubscriber,
)
from cartnet.shop.notifications.results import (
    Receivers,
    ReceiverState,
    UndeliveredMail,
    UndeliveredMails,
)
from cartnet.shop.orders import feed_offsets
from cartnet.shop.orders.commands import AssignOffsets
from cartnet.shop.orders.offset_feed import OffsetFeed
from cartnet.shop.orders.results import OffsetRanges
from cartnet.shop.pricing.shop_currency import CurrencyRecorder, ShopCurrency

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.defer import Deferred
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Environment
    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables
    from cartnet.replication.replica.interfaces import Caller
    from cartnet.replication.rpc.requests import Request
    from cartnet.shop.accounts.operator import InitialPasswordStore
    from cartnet.shop.accounts.passwords import Passwords
    from cartnet.shop.api.leader_tasks import LeaderTask
    from cartnet.shop.notifications.tables import SubscriberRow

LEDGER_REBUILD_SECONDS: Final = 60.0
"""The stock ledger is updated incrementally for this long, then recomputed from
scratch.
"""


T = TypeVar("T")

MAILS_LISTED_MAX: Final = 100

UPGRADE_WAIT_SECONDS: Final = 1.0
"""The longest time that a new inventory delays its first command for an upgrade."""

UPGRADE_POLL_SECONDS: Final = 0.01


class InventoryHandlers:
    """Handles the inventory's calls on one replica. Followers also serve its feeds.

    :param operator_password: The configured password, or None to generate one.
    :param first_password: Stores a generated password where the operator can find it.
    :param leader_task: An additional task to run while this replica is the leader.
    :param receivers: The names of the configured subscribers to the order feed.
    :param shop: The shop's settings, for the currency and the idle timeout of sessions.
    :param on_fatal_error: Called after an unexpected failure, to stop the replica.
    """

    def __init__(
        self,
        store: Store,
        environment: Environment,
        passwords: Passwords,
        request_timeout: float,
        logger: Logger,
        on_fatal_error: Callable[[Failure], None],
        *,
        operator_password: str | None,
        first_password: InitialPasswordStore,
        leader_task: LeaderTask | None = None,
        receivers: tuple[str, ...] = (),
        shop: ShopConfig | None = None,
    ) -> None:
        shop = shop or ShopConfig()
        self._receivers = receivers
        self._receivers_registered = False
        self._leader_task = leader_task
        self._operator = OperatorAccount(
            store,
            environment,
            passwords,
            request_timeout,
            logger,
            on_fatal_error,
            password=operator_password,
            password_store=first_password,
        )
        self._clock = environment.clock
        self._request_timeout = request_timeout
        self._places = OffsetFeed(
            store, environment.clock, request_timeout, logger, on_fatal_error
        )
        currency = ShopCurrency(shop, self._origin)
        recorder = CurrencyRecorder(
            currency, store, environment.clock, request_timeout, logger
        )
        self._leader_tasks = LeaderTasks(
            store,
            environment,
            request_timeout,
            logger,
            on_fatal_error,
            before=(
                self._operator.ensure_exists,
                self._keep_receivers,
                self._await_upgrade,
            ),
            after=(recorder.record,),
        )
        self._items = CatalogueHandlers(
            store, environment, request_timeout, logger, on_fatal_error
        )
        people, own = StaffHandlers(), CommonAccountHandlers()
        self._dispatcher = Dispatcher(
            store,
            environment,
            request_timeout,
            logger,
            on_fatal_error,
            public={
                **self._items.public,
                "logout": lambda context: self._logins.logout(context),
                "whoami": lambda context: self._logins.whoami(context),
                **own.public,
            },
            internal={
                **self._items.internal,
                **people.internal,
                **own.internal,
                "login": lambda context: self._logins.login(context),
                "get_origin": self._get_origin,
                "take": self._take,
                "take_back": self._take_back,
                "place_events": self._place_events,
                "list_shards": self._list_shards,
                "list_places": self._list_places,
                "watch_places": self._watch_places,
                "list_receivers": self._list_receivers,
                "resume_receiver": self._resume_receiver,
                "list_undelivered_mail": self._list_undelivered_mail,
                "retry_mail": self._retry_mail,
                "conservation": self._conservation,
                "reset_operator_password": self._reset_operator_password,
            },
            idle_minutes=shop.idle_minutes,
        )
        self._items.dispatcher = people.dispatcher = own.dispatcher = self._dispatcher
        self._logins = own.logins = Logins(self._dispatcher, passwords, None, logger)
        self._books = stock_ledger.StockLedger()
        self._books_began = 0.0

    # --- Called by the replica -------------------------------------------------------

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. Errors are :class:`~cartnet.base.errors.ApiError`
        failures.
        """
        return self._dispatcher.dispatch(request, caller)

    def on_elected(self) -> None:
        """Start the leader's tasks, which create the group id and the operator's
        account.
        """
        self._receivers_registered = False
        self._leader_tasks.on_elected()
        if self._leader_task is not None:
            self._leader_task.on_elected()
        # A snapshot installed since the last term would have invalidated the ledger.
        self._books = stock_ledger.StockLedger()

    def on_step_down(self) -> None:
        """Stop the leader's tasks."""
        self._leader_tasks.on_step_down()
        if self._leader_task is not None:
            self._leader_task.on_step_down()

    def on_applied(self, index: int) -> None:
        """Notify the feeds and the operator's account that entries were applied."""
        self._items.applied()
        self._places.applied()
        self._operator.applied()

    def stop(self) -> None:
        """Cancel all requests, watches and tasks."""
        self.on_step_down()
        self._dispatcher.stop()
        self._operator.stop()
        self._items.stop()
        self._places.stop()

    async def _reset_operator_password(self, _: RequestContext) -> object:
        return {"password": await self._operator.reset_password()}

    # --- The version that created the shop -------------------------------------------

    async def _await_upgrade(self) -> None:
        """Let a new group reach the newest version before its first command.

        The version at that command tells new shops from upgraded ones. A group whose
        members all run this release reaches it within a tick.
        """
        store, clock = self._dispatcher.store, self._clock
        deadline = clock.seconds() + self._request_timeout
        if await self._dispatcher.wait_until(
            deadline, store.read(group_id), NOT_BOOTSTRAPPED.to_error
        ):
            return
        deadline = clock.seconds() + UPGRADE_WAIT_SECONDS
        while store.version < versions.NEWEST and clock.seconds() < deadline:
            await pause(clock, UPGRADE_POLL_SECONDS)

    async def _origin(self, deadline: float) -> int:
        # The value never changes, so a stale read is correct.
        reading = self._dispatcher.store.read(first_version, stale=True)
        return await self._dispatcher.wait_until(
            deadline, reading, NOT_BOOTSTRAPPED.to_error
        )

    async def _get_origin(self, context: RequestContext) -> object:
        return {"version": await self._origin(context.deadline)}

    # --- Stock -----------------------------------------------------------------------

    async def _conservation(self, context: RequestContext) -> object:
        if self._dispatcher.store.atomic_checkout:
            raise ApiError("unavailable", "a database's books are not looked into")
        now_seconds = self._clock.seconds()
        if now_seconds - self._books_began > LEDGER_REBUILD_SECONDS:
            self._books, self._books_began = stock_ledger.StockLedger(), now_seconds
        before = self._books
        look = require_initialised(lambda tables: stock_ledger.update(tables, before))
        now = await self._dispatcher.read_linearizable(context, look)
        if self._books is before:
            self._books = now
        return now.balance

    async def _take(self, context: RequestContext) -> object:
        args = context.args
        terms = {}
        if self._dispatcher.store.version >= versions.V4_FULFILMENT:
            names = ("numbered", "shipping", "shipping_free_from", "tax")
            terms = {name: getattr(args, name) for name in names}
        elif args.shipping:
            raise ApiError(
                "unavailable",
                "the inventory is still being upgraded: it knows no terms",
            )
        return await self._dispatcher.propose(
            AllocateStock(
                group_id=args.group_id,
                index=args.index,
                lines=args.lines,
                expected_total=args.expected_total,
                finished=args.finished,
                **terms,
            ),
            context.deadline,
        )

    async def _take_back(self, context: RequestContext) -> object:
        command = Restock(context.args.group_id, context.args.index)
        return await self._dispatcher.propose(command, context.deadline)

    # --- The order feed --------------------------------------------------------------

    async def _place_events(self, context: RequestContext) -> object:
        await self._register_receivers(context.deadline)
        args, version = context.args, self._dispatcher.store.version
        shard = args.shard if version >= versions.V7 else None
        command = AssignOffsets(args.group_id, args.events, shard)
        return await self._dispatcher.propose(command, context.deadline)

    async def _list_shards(self, context: RequestContext) -> object:
        names = await self._dispatcher.read_linearizable(
            context, feed_offsets.shards_with_orders
        )
        return {"shards": names}

    async def _watch_places(self, context: RequestContext) -> object:
        return WatchResult(self._places.subscribe)

    async def _list_places(self, context: RequestContext) -> object:
        after, limit = context.args.after, context.args.limit

        def query(tables: Tables) -> OffsetRanges:
            own = group_id(tables) or NOT_BOOTSTRAPPED.raise_()
            place = 0 if after is None else _place_in(after, own)
            if place > feed_offsets.last_offset(tables):
                raise _no_place()
            return OffsetRanges(own, feed_offsets.ranges_after(tables, place, limit))

        return await self._dispatcher.read_linearizable(context, query)

    async def _list_receivers(self, context: RequestContext) -> object:
        def query(tables: Tables) -> Receivers:
            known = feed_offsets.subscribers(tables)
            return Receivers(tuple(_receiver_state(tables, each) for each in known))

        return await self._dispatcher.read_linearizable(context, query)

    async def _keep_receivers(self) -> None:
        """Delete unconfigured subscribers, and register new ones."""
        store, clock = self._dispatcher.store, self._clock
        deadline = clock.seconds() + self._request_timeout
        reading = store.read(feed_offsets.subscribers)
        known = await self._dispatcher.wait_until(
            deadline, reading, NOT_BOOTSTRAPPED.to_error
        )
        if any(each.name not in self._receivers for each in known):
            await self._dispatcher.propose(PruneSubscribers(self._receivers), deadline)
        if store.version >= versions.V7:
            await self._register_receivers(deadline)

    async def _register_receivers(self, deadline: float) -> None:
        """Give each new subscriber its starting offset, before any event gets an
        offset.

        On replicas, the handler that assigns offsets calls this first. PostgreSQL
        assigns them together with the order, so a new shop registers its subscribers
        before it opens.
        """
        if self._receivers_registered or not self._receivers:
            return
        reading = self._dispatcher.store.read(feed_offsets.subscribers)
        known = await self._dispatcher.wait_until(
            deadline, reading, NOT_BOOTSTRAPPED.to_error
        )
        for name in sorted(set(self._receivers) - {each.name for each in known}):
            await self._dispatcher.propose(UpdateSubscriber(name), deadline)
        self._receivers_registered = True

    async def _resume_receiver(self, context: RequestContext) -> object:
        name = context.args.name
        known = await self._dispatcher.read_linearizable(
            context, feed_offsets.subscribers
        )
        for each in known:
            if each.name == name and not each.stopped:
                return await self._list_receivers(context)
            if each.name == name:
                command = UpdateSubscriber(name, each.place)
                await self._dispatcher.propose(command, context.deadline)
                return await self._list_receivers(context)
        raise ApiError("not_found", "Nothing of this name gets the feed.")

    async def _list_undelivered_mail(self, context: RequestContext) -> object:
        order, now = context.args.order, self._dispatcher.store.now()
        mails = await self._dispatcher.read_linearizable(
            context, lambda tables: undelivered.of_order(tables, order)
        )
        return UndeliveredMails(
            tuple(
                UndeliveredMail(
                    mail.name,
                    mail.order_id,
                    mail.number,
                    mail.event,
                    mail.first_tried_at,
                    mail.why,
                    retry_at=None if mail.failed else max(mail.due_at, now),
                )
                for mail in reversed(mails[-MAILS_LISTED_MAX:])
            )
        )

    async def _retry_mail(self, context: RequestContext) -> object:
        await self._dispatcher.propose(RetryMail(context.args.order), context.deadline)
        return await self._list_undelivered_mail(context)


def _receiver_state(tables: Tables, receiver: SubscriberRow) -> ReceiverState:
    """Describe a subscriber. It counts as failing if it has deferred mails."""
    mails = undelivered.of_subscriber(tables, receiver.name)
    deferred = [mail for mail in mails if not mail.failed]
    since, why = receiver.failing_since, receiver.why
    if since is None and deferred:
        since, why = deferred[0].first_tried_at, deferred[0].why
    return ReceiverState(
        receiver.name,
        # The modulo removes the gap in the offsets that a recovery leaves.
        (feed_offsets.last_offset(tables) - receiver.place) % ENTRIES_LOST_MAX,
        since,
        why,
        bool(receiver.stopped),
        blocked=receiver.failing_since is not None,
        deferred=len(deferred),
        failed=len(mails) - len(deferred),
    )


def _place_in(cursor: str, feed_id: str) -> int:
    """Return the offset in a cursor, which must belong to this feed."""
    own, _, digits = cursor.rpartition("-")
    if own != feed_id or not (digits.isascii() and digits.isdecimal()):
        raise _no_place()
    return int(digits[:19])


def _no_place() -> ApiError:
    return ApiError(
        "not_found",
        "this feed of orders has no such cursor: it may be of a shop from before a"
        " restore; leave it out to begin anew",
    )
