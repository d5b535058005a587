"""A shard's handlers for the calls of the background job for withdrawals."""

from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.withdrawals import calls, queries
from cartnet.shop.withdrawals.commands import FinishWithdrawalTask
from cartnet.shop.withdrawals.results import Tasks


class WithdrawalHandlers:
    """Lists the withdrawal tasks that are due, and records their outcomes."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.LIST_WITHDRAWAL_TASKS, self._list_tasks)
        dispatcher.serve(calls.FINISH_WITHDRAWAL_TASK, self._finish_task)

    async def _list_tasks(self, context: RequestContext) -> Tasks:
        now = self._dispatcher.store.now()
        return await self._dispatcher.read_linearizable(
            context, lambda tables: queries.due_tasks(tables, now)
        )

    async def _finish_task(
        self, context: RequestContext[calls.FinishTaskArgs]
    ) -> object:
        args = context.args
        command = FinishWithdrawalTask(args.withdrawal, args.task, args.outcome)
        return await self._dispatcher.propose(command, context.deadline)
