"""A shard's handlers for order calls. Staff calls arrive through a balancer."""

import hmac
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from hashlib import sha256
from typing import Protocol

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.replication.objects.group import group_id
from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.other_shards import names_of
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import LeadershipLostError
from cartnet.shop.api.request_context import RequestContext, Response
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.checkout.private_links import new_access_key
from cartnet.shop.checkout.results import RestockBegun
from cartnet.shop.orders import calls, contact_arguments, contacts
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.commands import CorrectedLine, CorrectOrder
from cartnet.shop.orders.copies import with_added_to, with_additions, with_copies
from cartnet.shop.orders.corrections import OUTDATED_CONTACT
from cartnet.shop.orders.exchanges import with_problem
from cartnet.shop.orders.fulfilment import UNKNOWN, UNRETURNED
from cartnet.shop.orders.holds import calls as hold_calls
from cartnet.shop.orders.holds import sync
from cartnet.shop.orders.holds.reads import HoldReader
from cartnet.shop.orders.results import (
    EventOrders,
    Order,
    OrdersPage,
    PlacedOrder,
    as_placed,
)
from cartnet.shop.orders.search.criteria import OrderFilter
from cartnet.shop.orders.search.interrupted import InterruptedSearches
from cartnet.shop.orders.search.page_search import PageSearch
from cartnet.shop.orders.steps.runner import StepRunner
from cartnet.shop.orders.steps.tables import awaits_email
from cartnet.shop.orders.views import for_customer, for_packing, for_staff
from cartnet.shop.refunds import calls as refund_calls
from cartnet.shop.refunds.commands import MovePayment
from cartnet.shop.refunds.history import MOVED
from cartnet.shop.sessions.users import GUEST_PREFIX


class _Change(Protocol):
    """The arguments of a call that changes an order."""

    @property
    def by(self) -> str | None: ...


class OrderHandlers:
    """Handles the calls that read and change a shard's orders."""

    def __init__(self, dispatcher: Dispatcher, coordinator: Coordinator) -> None:
        """:param coordinator: Restocks cancelled orders."""
        self._dispatcher = dispatcher
        self._coordinator = coordinator
        self._steps = StepRunner(dispatcher, coordinator)
        self._searches = InterruptedSearches[PageSearch]()
        dispatcher.serve(calls.LIST_ORDERS, self._list_orders)
        dispatcher.serve(calls.GET_ORDER, self._get_order)
        dispatcher.serve(calls.CANCEL_ORDER, self._cancel_order)
        dispatcher.serve(calls.VIEW_ORDER, self._view_order)
        dispatcher.serve(calls.FIND_ORDERS, self._find_orders)
        dispatcher.serve(calls.LIST_EVENTS, self._list_events)
        dispatcher.serve(refund_calls.REFUND_ORDER, self._refund_order)
        dispatcher.serve(refund_calls.MOVE_PAYMENT, self._change_order)
        dispatcher.serve(calls.MARK_ORDER, self._mark_order)
        dispatcher.serve(calls.SHIP_ORDER, self._change_delivery)
        dispatcher.serve(calls.HOLD_ORDER, self._change_order)
        dispatcher.serve(calls.RELEASE_ORDER, self._change_order)
        dispatcher.serve(calls.ANNOTATE_ORDER, self._change_order)
        dispatcher.serve(calls.CONFIRM_PAYMENT, self._confirm_payment)
        dispatcher.serve(calls.EXTEND_PAYMENT, self._change_order)
        dispatcher.serve(calls.CONFIRM_REFUND, self._change_order)
        dispatcher.serve(calls.ISSUE_INVOICE, self._change_order)
        dispatcher.serve(calls.NOTE_ORDER, self._change_order)
        dispatcher.serve(calls.CORRECT_ORDER, self._correct_order)
        dispatcher.serve(hold_calls.SYNC_HOLDS, self._sync_holds)

    def _customer_query(
        self, context: RequestContext
    ) -> Callable[[Tables], str | None]:
        """Return a query that finds the calling customer's name, or None for staff."""
        if context.caller.trusted and context.request.session is None:
            return lambda tables: None
        return self._dispatcher.user_query(context)

    async def _list_orders(
        self, context: RequestContext[calls.ListOrdersArgs]
    ) -> Response[OrdersPage]:
        user, args = self._dispatcher.user_query(context), context.args

        def query(tables: Tables) -> OrdersPage:
            username = user(tables)
            page = orders.list_page(tables, username, args.limit, args.before)
            account = tables.get(AccountRow, username)
            return OrdersPage(
                page.orders,
                page.next,
                missing_shards=() if account is None else names_of(account),
            )

        return await self._dispatcher.read_response(context, query)

    async def _get_order(
        self, context: RequestContext[calls.GetOrderArgs]
    ) -> Response[PlacedOrder]:
        user, order = self._customer_query(context), context.args.order
        now = self._dispatcher.store.now()

        def query(tables: Tables) -> PlacedOrder:
            if (customer := user(tables)) is None:
                row = orders.by_id(tables, order) or UNKNOWN.raise_()
                linked = with_problem(tables, row, with_copies(tables, row))
                linked = with_additions(tables, row, linked)
                holds = HoldReader(tables, [row], now)
                return as_placed(for_staff(holds.add_to(row, linked)))
            if (found := orders.find_listed(tables, customer, order)) is None:
                raise ApiError("not_found", "You have no such order.")
            return as_placed(found)

        return await self._dispatcher.read_response(context, query)

    async def _view_order(
        self, context: RequestContext[calls.ViewOrderArgs]
    ) -> PlacedOrder:
        """Return an order to a caller who has the secret of its private link."""
        found = await self._dispatcher.read_linearizable(
            context, lambda tables: orders.find(tables, None, context.args.order)
        )
        # Refuse the orders of deleted accounts. On PostgreSQL, early releases did
        # not erase their access keys when they deleted the account.
        if found is None or found.user == GUEST_PREFIX:
            UNKNOWN.raise_()
        if not hmac.compare_digest(found.access_key or "", context.args.access_key):
            UNKNOWN.raise_()
        return as_placed(for_customer(found))

    async def _change_order(
        self,
        context: RequestContext[_Change],
    ) -> PlacedOrder:
        order = await self._propose_and_restock(context)
        return as_placed(for_staff(order) if context.args.by else for_customer(order))

    async def _change_delivery(
        self, context: RequestContext[calls.MarkOrderArgs | calls.ShipOrderArgs]
    ) -> PlacedOrder:
        order = await self._change_order(context)
        return as_placed(for_packing(order)) if context.args.as_packer else order

    async def _mark_order(
        self, context: RequestContext[calls.MarkOrderArgs]
    ) -> PlacedOrder:
        order = await self._change_delivery(context)
        if context.args.tracking is not None:
            await self._steps.finish(context, order.id)
        return order

    async def _refund_order(
        self, context: RequestContext[refund_calls.RefundOrderArgs]
    ) -> PlacedOrder:
        order = await self._change_order(context)
        if context.args.exchange is not None:
            await self._steps.finish(context, order.id)
        return order

    async def _cancel_order(
        self, context: RequestContext[calls.CancelOrderArgs]
    ) -> PlacedOrder:
        """Cancel an order, but a shipped one only if its goods have come back."""
        args = context.args
        if args.by and not args.returned:
            guarded = replace(args, unless=(*(args.unless or ()), UNRETURNED))
            context = replace(context, args=guarded)
        return await self._change_order(context)

    async def _confirm_payment(
        self, context: RequestContext[calls.ConfirmPaymentArgs]
    ) -> PlacedOrder:
        """Record a payment. If a successor already has it, respond after the move.

        The response then includes the move, like that of any later repetition.
        """
        order = await self._change_order(context)
        paid = order.payment
        is_moved = any(each.what == MOVED for each in order.changes or ())
        if paid and paid.matched_by == "reference" and not is_moved:
            assert paid.matched_order is not None, "a match names its order"
            move = MovePayment(
                None, None, order.id, paid.matched_order, context.args.by
            )
            await self._dispatcher.propose(move, context.deadline)
            return await self._change_order(context)
        return order

    async def _propose_and_restock(self, context: RequestContext[_Change]) -> Order:
        """Propose a change to an order, and wait for any restock that it starts."""
        is_checked = context.args.by or getattr(context.args, "alias", None)
        session = None if is_checked else self._dispatcher.session_hash(context)
        command = self._dispatcher.build_command(context, session)
        result = await self._steps.propose(context, command)
        if not isinstance(result, RestockBegun):
            assert isinstance(result, Order)
            return result
        saga = self._coordinator.run_saga(result)
        try:
            restocked = await self._dispatcher.wait_until(
                context.deadline, saga, _restock_pending
            )
        except LeadershipLostError:
            raise _restock_pending() from None
        if not isinstance(restocked, Order):
            raise _restock_pending()
        return restocked

    async def _correct_order(
        self, context: RequestContext[calls.CorrectOrderArgs]
    ) -> PlacedOrder:
        """Correct an order, and retry if its contact details change concurrently."""
        while True:
            command = await self._build_correction(context)
            try:
                order = await self._steps.propose(context, command)
            except ApiError as error:
                if not OUTDATED_CONTACT.caused(error):
                    raise
            else:
                assert isinstance(order, Order)
                await self._steps.finish(context, order.id)
                return as_placed(for_staff(order))

    async def _build_correction(
        self, context: RequestContext[calls.CorrectOrderArgs]
    ) -> CorrectOrder:
        args = context.args
        order = await self._dispatcher.read_linearizable(
            context, lambda tables: orders.by_id(tables, args.order)
        )
        if order is None:
            UNKNOWN.raise_()
        contact = contact_arguments.correct(contacts.decode_stored(order.contact), args)
        unconditional = replace(args, expected=None)
        return CorrectOrder(
            session=None,
            key=context.request.key,
            order=args.order,
            arguments=sha256(msgspec.json.encode(unconditional)).hexdigest(),
            replaces=contacts.digest(order.contact),
            contact=contacts.encode(contact),
            found_by=contacts.search_text(contact),
            access_key=new_access_key(self._dispatcher.environment),
            by=args.by,
            by_kind=context.by_kind,
            lines=tuple([CorrectedLine(ln.item, ln.texts) for ln in args.lines]),
            removes_source="source" in args.remove,
            expected=args.expected,
        )

    async def _find_orders(
        self, context: RequestContext[calls.FindOrders]
    ) -> calls.FoundOrders:
        order_filter = msgspec.convert(context.args, OrderFilter, from_attributes=True)
        dispatcher = self._dispatcher
        new = PageSearch(order_filter, dispatcher.store.now())
        now = dispatcher.environment.clock.seconds()
        with self._searches.resume(order_filter, new, now) as search:
            page = await search.run(partial(dispatcher.read_linearizable, context))
        found = map(for_packing, page.orders) if order_filter.as_packer else page.orders
        return calls.FoundOrders(tuple(found), page.next)

    async def _list_events(
        self, context: RequestContext[calls.ListEventsArgs]
    ) -> EventOrders:
        """Return the order that each requested event concerns, up to a full page."""
        args, now = context.args, self._dispatcher.store.now()

        def query(tables: Tables) -> EventOrders:
            if group_id(tables) != args.group_id:
                UNKNOWN.raise_()
            found = orders.orders_at_events(
                tables, args.after, args.through, args.numbers
            )
            if args.with_access_keys:  # Mails say nothing of holds.
                return EventOrders(orders.page_by_size(_for_mail(tables, found)))
            return EventOrders(orders.page_by_size(_for_staff(tables, found, now)))

        return await self._dispatcher.read(context, query)

    async def _sync_holds(
        self, context: RequestContext[hold_calls.SyncHoldsArgs]
    ) -> object:
        """Write only if that has an effect: a restore may have dropped the order."""
        dispatcher = self._dispatcher
        command = sync.SyncHolds(context.args.order, context.args.withdrawal)
        has_effect = partial(sync.has_effect, command=command)
        if await dispatcher.read_linearizable(context, has_effect):
            await dispatcher.propose(command, context.deadline)
        return {}


def _for_mail(tables: Tables, at_events: Iterable[Order]) -> Iterator[Order]:
    """Yield the orders of events, and name each addition's first order.

    Stop at an order that awaits a new email address. The sender asks again.
    """
    for order in at_events:
        row = orders.by_id(tables, order.id)
        assert row is not None, "only placed orders have events"
        if awaits_email(tables, row):
            return
        yield with_added_to(tables, row, order)


def _for_staff(tables: Tables, at_events: Iterable[Order], now: int) -> Iterator[Order]:
    """Yield the orders of events with their holds."""
    found = orders.page_by_size(at_events)
    rows = [orders.by_id(tables, order.id) or UNKNOWN.raise_() for order in found]
    holds = HoldReader(tables, rows, now)
    for row, order in zip(rows, found, strict=True):
        yield for_staff(holds.add_to(row, order))


def _restock_pending() -> ApiError:
    return ApiError(
        "timeout",
        "the change is recorded, and the items will be restocked "
        "automatically: retry to get the result",
    )
