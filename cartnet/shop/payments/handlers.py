"""The shards' and the inventory's handlers for the internal calls about payments."""

from msgspec.structs import asdict

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.calls import GetOrderArgs
from cartnet.shop.orders.fulfilment import UNKNOWN
from cartnet.shop.orders.tables import HoldRow, PaymentSessionRow
from cartnet.shop.orders.views import for_staff
from cartnet.shop.payments import calls, unmatched
from cartnet.shop.payments.commands import (
    ClosePaymentSession,
    OpenPaymentSession,
    UpdateClearing,
)
from cartnet.shop.payments.results import PaymentState, StripeTasks, UnmatchedPayments
from cartnet.shop.payments.stripe.tasks import list_tasks
from cartnet.shop.refunds import calls as refund_calls
from cartnet.shop.refunds.commands import UpdateRefund


class PaymentSessionHandlers:
    """Handles the calls that record Stripe's sessions and refunds in a shard."""

    def __init__(self, dispatcher: Dispatcher, coordinator: Coordinator) -> None:
        """:param coordinator: Cancels the orders that are not paid in time."""
        self._dispatcher = dispatcher
        self._coordinator = coordinator
        dispatcher.serve(calls.GET_PAYMENT_STATE, self._get_state)
        dispatcher.serve(calls.LIST_STRIPE_TASKS, self._list_tasks)
        dispatcher.serve(calls.OPEN_PAYMENT_SESSION, self._open)
        dispatcher.serve(calls.CLOSE_PAYMENT_SESSION, self._close)
        dispatcher.serve(calls.UPDATE_CLEARING, self._update_clearing)
        dispatcher.serve(refund_calls.UPDATE_REFUND, self._update_refund)

    async def _get_state(self, context: RequestContext[GetOrderArgs]) -> PaymentState:
        def query(tables: Tables) -> PaymentState:
            row = orders.by_id(tables, context.args.order) or UNKNOWN.raise_()
            order = for_staff(orders.to_response(tables, row))
            session = tables.get(PaymentSessionRow, row.log_index)
            hold = tables.get(HoldRow, row.log_index)
            is_held = hold is not None and hold.held_until > 0
            return PaymentState(order, session, group.version(tables), is_held)

        return await self._dispatcher.read_linearizable(context, query)

    async def _list_tasks(
        self, context: RequestContext[calls.ListStripeTasksArgs]
    ) -> StripeTasks:
        now = self._dispatcher.store.now()
        return await self._dispatcher.read_linearizable(
            context, lambda tables: list_tasks(tables, now, context.args.after)
        )

    async def _open(
        self, context: RequestContext[calls.OpenPaymentSessionArgs]
    ) -> PaymentSessionRow:
        command = OpenPaymentSession(**asdict(context.args))
        session = await self._dispatcher.propose(command, context.deadline)
        if not isinstance(session, PaymentSessionRow):
            UNKNOWN.raise_()
        return session

    async def _close(
        self, context: RequestContext[calls.ClosePaymentSessionArgs]
    ) -> NoResult:
        command = ClosePaymentSession(**asdict(context.args))
        await self._dispatcher.propose(command, context.deadline)
        self._coordinator.rescan()
        return NoResult()

    async def _update_clearing(
        self, context: RequestContext[calls.UpdateClearingArgs]
    ) -> NoResult:
        command = UpdateClearing(**asdict(context.args))
        await self._dispatcher.propose(command, context.deadline)
        # A failed payment shortens the order's hold on stock, so scan again.
        self._coordinator.rescan()
        return NoResult()

    async def _update_refund(
        self, context: RequestContext[refund_calls.UpdateRefundArgs]
    ) -> NoResult:
        command = UpdateRefund(**asdict(context.args))
        await self._dispatcher.propose(command, context.deadline)
        return NoResult()


class UnmatchedPaymentHandlers:
    """Handles the inventory's calls about unmatched payments."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.LIST_UNMATCHED_PAYMENTS, self._list)

    async def _list(self, context: RequestContext) -> UnmatchedPayments:
        return await self._dispatcher.read_linearizable(context, unmatched.list_due)
