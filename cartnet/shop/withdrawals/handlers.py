"""A shard's handler for ``list_withdrawal_tasks``, which needs the shard's clock."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.shop.withdrawals import calls, queries

if TYPE_CHECKING:
    from cartnet.shop.api.dispatcher import Dispatcher
    from cartnet.shop.api.request_context import RequestContext


class WithdrawalHandlers:
    """Lists the withdrawal tasks that are due, such as mailing an acknowledgement."""

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.LIST_WITHDRAWAL_TASKS, self._list_tasks)

    async def _list_tasks(self, context: RequestContext) -> object:
        now = self._dispatcher.store.now()
        return await self._dispatcher.read_linearizable(
            context, lambda tables: queries.due_tasks(tables, now)
        )
