"""The groups' handlers for the internal calls about payments."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import asdict

from cartnet.base import versions
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.fulfilment import UNKNOWN
from cartnet.shop.orders.views import for_staff
from cartnet.shop.payments import unmatched
from cartnet.shop.payments.commands import (
    ClosePaymentSession,
    OpenPaymentSession,
    RecordUnmatchedPayment,
)
from cartnet.shop.payments.results import PaymentState, StripeTasks, UnmatchedPayments
from cartnet.shop.payments.stripe.tasks import list_tasks
from cartnet.shop.payments.tables import PaymentSessionRow
from cartnet.shop.refunds.commands import UpdateRefund

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.checkout.coordinator import Coordinator


class PaymentSessionHandlers:
    """Handles the calls that record Stripe's sessions and refunds in a shard."""

    def __init__(self, dispatcher: Dispatcher, coordinator: Coordinator) -> None:
        """:param coordinator: Cancels the orders that are not paid in time."""
        self._dispatcher = dispatcher
        self._coordinator = coordinator
        dispatcher.add_internal(
            {
                "get_payment_state": self._get_state,
                "list_stripe_tasks": self._list_tasks,
                "open_payment_session": self._open,
                "close_payment_session": self._close,
                "update_refund": self._update_refund,
            }
        )

    async def _get_state(self, context: RequestContext) -> object:
        def query(tables: Tables) -> PaymentState:
            row = orders.by_id(tables, context.args.order) or UNKNOWN.raise_()
            order = for_staff(orders.to_response(tables, row))
            return PaymentState(order, tables.get(PaymentSessionRow, row.log_index))

        return await self._dispatcher.read_linearizable(context, query)

    async def _list_tasks(self, context: RequestContext) -> object:
        store = self._dispatcher.store
        if store.version < versions.V7:
            return StripeTasks((), None)
        now = store.now()
        return await self._dispatcher.read_linearizable(
            context, lambda tables: list_tasks(tables, now, context.args.after)
        )

    async def _open(self, context: RequestContext) -> object:
        command = OpenPaymentSession(**asdict(context.args))
        session = await self._dispatcher.propose(command, context.deadline)
        if not isinstance(session, PaymentSessionRow):
            UNKNOWN.raise_()
        return session

    async def _close(self, context: RequestContext) -> object:
        command = ClosePaymentSession(**asdict(context.args))
        await self._dispatcher.propose(command, context.deadline)
        self._coordinator.rescan()
        return NoResult()

    async def _update_refund(self, context: RequestContext) -> object:
        command = UpdateRefund(**asdict(context.args))
        await self._dispatcher.propose(command, context.deadline)
        return NoResult()


class UnmatchedPaymentHandlers:
    """Handles the inventory's calls about unmatched payments."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.add_internal(
            {
                "record_unmatched_payment": self._record,
                "resolve_unmatched_payment": self._resolve,
                "list_unmatched_payments": self._list,
            }
        )

    async def _record(self, context: RequestContext) -> object:
        command = RecordUnmatchedPayment(**asdict(context.args))
        return await self._dispatcher.propose(command, context.deadline)

    async def _resolve(self, context: RequestContext) -> object:
        command = self._dispatcher.build_command(context, None)
        return await self._dispatcher.propose(command, context.deadline)

    async def _list(self, context: RequestContext) -> object:
        if self._dispatcher.store.version < versions.V7:
            return UnmatchedPayments(())
        return await self._dispatcher.read_linearizable(context, unmatched.list_due)
