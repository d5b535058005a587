"""Handlers with which a shard gives up usernames when it returns after being lost.

While a shard is declared lost, its usernames can be registered again on other shards.
"""

from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.accounts.results import AccountDeleted, AccountList, UsernameList
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.identity import IdentityArgs
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.customers import calls, released_names
from cartnet.shop.customers.commands import ReleaseName
from cartnet.shop.customers.tables import ReleasedNameRow
from cartnet.shop.sessions.users import AccountIdentity

NAMES_PER_PAGE_MAX: Final = 200
"""The most usernames in one response. An empty page ends a list."""


class ReleaseHandlers:
    """Handles the calls that make a once lost shard give up re-registered usernames.

    :mod:`cartnet.shop.customers.returns` makes these calls.
    """

    def __init__(self, dispatcher: Dispatcher) -> None:
        self._dispatcher = dispatcher
        dispatcher.serve(calls.LIST_ACCOUNTS, self._list_accounts)
        dispatcher.serve(calls.RELEASE_NAME, self._release)
        dispatcher.serve(calls.LIST_RELEASED_NAMES, self._list_released)

    async def _list_accounts(
        self, context: RequestContext[calls.ListNamesArgs]
    ) -> AccountList:
        page = "username > ? ORDER BY username LIMIT ?"
        rows = await self._dispatcher.read_linearizable(
            context,
            lambda tables: tables.select(
                AccountRow, page, context.args.after, NAMES_PER_PAGE_MAX
            ),
        )
        return AccountList([AccountIdentity(r.username, r.created_at) for r in rows])

    async def _release(self, context: RequestContext[IdentityArgs]) -> object:
        command = ReleaseName(context.args.user, context.args.created_at)
        while True:
            result = await self._dispatcher.propose(command, context.deadline)
            assert isinstance(result, AccountDeleted)
            if result.done:
                return {}

    async def _list_released(
        self, context: RequestContext[calls.ListNamesArgs]
    ) -> UsernameList:
        """List the usernames that the shard gave up after it was last declared lost."""

        def query(tables: Tables) -> list[ReleasedNameRow]:
            if not (epoch := released_names.epoch(tables)):
                return []
            page = "epoch = ? AND username > ? ORDER BY username LIMIT ?"
            after = context.args.after
            return tables.select(
                ReleasedNameRow, page, epoch, after, NAMES_PER_PAGE_MAX
            )

        rows = await self._dispatcher.read_linearizable(context, query)
        return UsernameList([row.username for row in rows])
