"""Assembles the inventory's handlers and leader tasks from the features."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, TypeVar

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.base.limits import BOOKS_SECONDS_MAX, ENTRIES_LOST_MAX
from cartnet.base.timeouts import pause
from cartnet.config.shop import Shop
from cartnet.replication.objects.group import FORMING, first_version, group_id
from cartnet.replication.replica.interfaces import Watching
from cartnet.shop.accounts.handlers import OwnAccount
from cartnet.shop.accounts.logins import Logins
from cartnet.shop.accounts.operator import OperatorAccount
from cartnet.shop.accounts.staff_handlers import StaffCalls
from cartnet.shop.api.dispatcher import Answering
from cartnet.shop.api.leader_tasks import Duties
from cartnet.shop.api.request_context import Asked
from cartnet.shop.api.responses import (
    Receivers,
    ReceiverState,
    UndeliveredMail,
    UndeliveredMails,
)
from cartnet.shop.catalogue import stock_ledger
from cartnet.shop.catalogue.handlers import ItemCalls, once_formed
from cartnet.shop.machines.inventory_commands import (
    KeepReceivers,
    NoteReceiver,
    PlaceEvents,
    RetryMail,
    Take,
    TakeBack,
)
from cartnet.shop.machines.results import Parts
from cartnet.shop.notifications import rules as undelivered
from cartnet.shop.orders import feed_offsets
from cartnet.shop.orders.offset_feed import PlaceFeed
from cartnet.shop.pricing.shop_currency import CurrencyRecorder, ShopCurrency

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.internet.defer import Deferred
    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Seams
    from cartnet.replication.objects.store import Store
    from cartnet.replication.objects.tables import Tables
    from cartnet.replication.replica.interfaces import Caller
    from cartnet.replication.rpc.requests import Request
    from cartnet.shop.accounts.operator import FirstPassword
    from cartnet.shop.accounts.passwords import Passwords
    from cartnet.shop.api.leader_tasks import Leading
    from cartnet.shop.machines.state import Receiver

T = TypeVar("T")

MAILS_LISTED_MAX: Final = 100

UPGRADE_WAIT_SECONDS: Final = 1.0
"""The longest time that a new inventory delays its first command for an upgrade."""

UPGRADE_POLL_SECONDS: Final = 0.01


class InventoryCalls:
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
        seams: Seams,
        passwords: Passwords,
        request_timeout: float,
        logger: Logger,
        broken: Callable[[Failure], None],
        *,
        operator_password: str | None,
        first_password: FirstPassword,
        beside: Leading | None = None,
        receivers: tuple[str, ...] = (),
        shop: Shop | None = None,
    ) -> None:
        shop = shop or Shop()
        self._receivers = receivers
        self._receivers_registered = False
        self._beside = beside
        self._operator = OperatorAccount(
            store,
            seams,
            passwords,
            request_timeout,
            logger,
            broken,
            password=operator_password,
            first=first_password,
        )
        self._clock = seams.clock
        self._request_timeout = request_timeout
        self._places = PlaceFeed(store, seams.clock, request_timeout, logger, broken)
        currency = ShopCurrency(shop, self._origin)
        recorder = CurrencyRecorder(
            currency, store, seams.clock, request_timeout, logger
        )
        self._duties = Duties(
            store,
            seams,
            request_timeout,
            logger,
            broken,
            before=(self._operator.make, self._keep_receivers, self._await_upgrade),
            after=(recorder.record,),
        )
        self._items = ItemCalls(store, seams, request_timeout, logger, broken)
        people, own = StaffCalls(), OwnAccount()
        self._answering = Answering(
            store,
            seams,
            request_timeout,
            logger,
            broken,
            public={
                **self._items.public,
                "logout": lambda asked: self._logins.logout(asked),
                "whoami": lambda asked: self._logins.whoami(asked),
                **own.public,
            },
            internal={
                **self._items.internal,
                **people.internal,
                **own.internal,
                "login": lambda asked: self._logins.login(asked),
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
        self._items.answering = people.answering = own.answering = self._answering
        self._logins = own.logins = Logins(self._answering, passwords, None, logger)
        self._books = stock_ledger.Books()
        self._books_began = 0.0

    # --- Called by the replica -------------------------------------------------------

    def call(self, request: Request, caller: Caller) -> Deferred[object]:
        """Handle one request. Errors are :class:`~cartnet.base.errors.Refused`
        failures.
        """
        return self._answering.answer(request, caller)

    def led(self) -> None:
        """Start the leader's tasks, which create the group id and the operator's
        account.
        """
        self._receivers_registered = False
        self._duties.led()
        if self._beside is not None:
            self._beside.led()
        # A snapshot installed since the last term would have invalidated the ledger.
        self._books = stock_ledger.Books()

    def deposed(self) -> None:
        """Stop the leader's tasks."""
        self._duties.deposed()
        if self._beside is not None:
            self._beside.deposed()

    def applied(self, index: int) -> None:
        """Notify the feeds and the operator's account that entries were applied."""
        self._items.applied()
        self._places.applied()
        self._operator.applied()

    def stop(self) -> None:
        """Cancel all requests, watches and tasks."""
        self.deposed()
        self._answering.stop()
        self._operator.stop()
        self._items.stop()
        self._places.stop()

    async def _reset_operator_password(self, _: Asked) -> object:
        return {"password": await self._operator.renew()}

    # --- The version that created the shop -------------------------------------------

    async def _await_upgrade(self) -> None:
        """Let a new group reach the newest version before its first command.

        The version at that command tells new shops from upgraded ones. A group whose
        members all run this release reaches it within a tick.
        """
        store, clock = self._answering.store, self._clock
        deadline = clock.seconds() + self._request_timeout
        if await self._answering.until(deadline, store.read(group_id), FORMING.refused):
            return
        deadline = clock.seconds() + UPGRADE_WAIT_SECONDS
        while store.version < versions.NEWEST and clock.seconds() < deadline:
            await pause(clock, UPGRADE_POLL_SECONDS)

    async def _origin(self, deadline: float) -> int:
        # The value never changes, so a stale read is correct.
        reading = self._answering.store.read(first_version, stale=True)
        return await self._answering.until(deadline, reading, FORMING.refused)

    async def _get_origin(self, asked: Asked) -> object:
        return {"version": await self._origin(asked.deadline)}

    # --- Stock -----------------------------------------------------------------------

    async def _conservation(self, asked: Asked) -> object:
        if self._answering.store.settles:
            raise Refused("unavailable", "a database's books are not looked into")
        now_seconds = self._clock.seconds()
        if now_seconds - self._books_began > BOOKS_SECONDS_MAX:
            self._books, self._books_began = stock_ledger.Books(), now_seconds
        before = self._books
        look = once_formed(lambda tables: stock_ledger.look(tables, before))
        now = await self._answering.read_now(asked, look)
        if self._books is before:
            self._books = now
        return now.balance

    async def _take(self, asked: Asked) -> object:
        args = asked.args
        terms = {}
        if self._answering.store.version >= versions.HANDLED:
            names = ("numbered", "shipping", "shipping_free_from", "tax")
            terms = {name: getattr(args, name) for name in names}
        elif args.shipping:
            raise Refused(
                "unavailable",
                "the inventory is still being upgraded: it knows no terms",
            )
        return await self._answering.propose(
            Take(
                group_id=args.group_id,
                index=args.index,
                lines=args.lines,
                expected_total=args.expected_total,
                finished=args.finished,
                **terms,
            ),
            asked.deadline,
        )

    async def _take_back(self, asked: Asked) -> object:
        command = TakeBack(asked.args.group_id, asked.args.index)
        return await self._answering.propose(command, asked.deadline)

    # --- The order feed --------------------------------------------------------------

    async def _place_events(self, asked: Asked) -> object:
        await self._register_receivers(asked.deadline)
        args, version = asked.args, self._answering.store.version
        shard = args.shard if version >= versions.V7 else None
        command = PlaceEvents(args.group_id, args.events, shard)
        return await self._answering.propose(command, asked.deadline)

    async def _list_shards(self, asked: Asked) -> object:
        names = await self._answering.read_now(asked, feed_offsets.shards_with_orders)
        return {"shards": names}

    async def _watch_places(self, asked: Asked) -> object:
        return Watching(self._places.subscribe)

    async def _list_places(self, asked: Asked) -> object:
        after, limit = asked.args.after, asked.args.limit

        def query(tables: Tables) -> Parts:
            own = group_id(tables) or FORMING.raise_()
            place = 0 if after is None else _place_in(after, own)
            if place > feed_offsets.last_place(tables):
                raise _no_place()
            return Parts(own, feed_offsets.parts(tables, place, limit))

        return await self._answering.read_now(asked, query)

    async def _list_receivers(self, asked: Asked) -> object:
        def query(tables: Tables) -> Receivers:
            known = feed_offsets.receivers(tables)
            return Receivers(tuple(_receiver_state(tables, each) for each in known))

        return await self._answering.read_now(asked, query)

    async def _keep_receivers(self) -> None:
        """Delete unconfigured subscribers, and register new ones."""
        store, clock = self._answering.store, self._clock
        deadline = clock.seconds() + self._request_timeout
        reading = store.read(feed_offsets.receivers)
        known = await self._answering.until(deadline, reading, FORMING.refused)
        if any(each.name not in self._receivers for each in known):
            await self._answering.propose(KeepReceivers(self._receivers), deadline)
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
        reading = self._answering.store.read(feed_offsets.receivers)
        known = await self._answering.until(deadline, reading, FORMING.refused)
        for name in sorted(set(self._receivers) - {each.name for each in known}):
            await self._answering.propose(NoteReceiver(name), deadline)
        self._receivers_registered = True

    async def _resume_receiver(self, asked: Asked) -> object:
        name = asked.args.name
        known = await self._answering.read_now(asked, feed_offsets.receivers)
        for each in known:
            if each.name == name and not each.stopped:
                return await self._list_receivers(asked)
            if each.name == name:
                command = NoteReceiver(name, each.place)
                await self._answering.propose(command, asked.deadline)
                return await self._list_receivers(asked)
        raise Refused("not_found", "Nothing of this name gets the feed.")

    async def _list_undelivered_mail(self, asked: Asked) -> object:
        order, now = asked.args.order, self._answering.store.now()
        mails = await self._answering.read_now(
            asked, lambda tables: undelivered.of_order(tables, order)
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

    async def _retry_mail(self, asked: Asked) -> object:
        await self._answering.propose(RetryMail(asked.args.order), asked.deadline)
        return await self._list_undelivered_mail(asked)


def _receiver_state(tables: Tables, receiver: Receiver) -> ReceiverState:
    """Describe a subscriber. It counts as failing if it has deferred mails."""
    mails = undelivered.of_receiver(tables, receiver.name)
    deferred = [mail for mail in mails if not mail.failed]
    since, why = receiver.failing_since, receiver.why
    if since is None and deferred:
        since, why = deferred[0].first_tried_at, deferred[0].why
    return ReceiverState(
        receiver.name,
        # The modulo removes the gap in the offsets that a recovery leaves.
        (feed_offsets.last_place(tables) - receiver.place) % ENTRIES_LOST_MAX,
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


def _no_place() -> Refused:
    return Refused(
        "not_found",
        "this feed of orders has no such cursor: it may be of a shop from before a"
        " restore; leave it out to begin anew",
    )
