"""The inventory's handlers for API tokens and staff rights."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.base.errors import Refused
from cartnet.replication.objects.group import time_at
from cartnet.shop.accounts import staff_rules

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.api.dispatcher import Answering
    from cartnet.shop.api.request_context import Asked, Method


class StaffCalls:
    """Handles the calls that manage and look up API tokens and staff rights.

    :ivar internal: The handlers, by call name. Only the cluster's processes may call
        them.
    """

    answering: Answering
    """Set by the owner after construction, because it is built from these handlers."""

    def __init__(self) -> None:
        self.internal: Mapping[str, Method] = {
            "create_token": self._manage,
            "list_tokens": self._list_tokens,
            "remove_token": self._manage,
            "put_staff": self._manage,
            "list_staff": self._list_staff,
            "find_staff": self._find_staff,
        }

    async def _manage(self, asked: Asked) -> object:
        if asked.request.call == "create_token" and asked.args.token is None:
            raise Refused("bad_request", "ask a balancer: it draws the token")
        command = self.answering.command(asked, self.answering.session(asked))
        return await self.answering.propose(command, asked.deadline)

    async def _list_tokens(self, asked: Asked) -> object:
        return await self._for_operator(asked, staff_rules.tokens)

    async def _list_staff(self, asked: Asked) -> object:
        return await self._for_operator(
            asked, lambda tables, _: staff_rules.listing(tables)
        )

    async def _for_operator(
        self, asked: Asked, query: Callable[[Tables, int], object]
    ) -> object:
        """Run a query, passing it the log time, if the caller is the operator."""
        session, now = self.answering.session(asked), self.answering.store.now()

        def checked(tables: Tables) -> object:
            at = time_at(tables, now)
            refused = staff_rules.refuse(tables, session, at)
            return query(tables, at) if refused is None else refused.raise_()

        return await self.answering.read_now(asked, checked)

    async def _find_staff(self, asked: Asked) -> object:
        user, created_at = asked.args.user, asked.args.created_at
        rights = await self.answering.read(
            asked, lambda tables: staff_rules.rights_of(tables, user, created_at)
        )
        return {"user": user, "rights": rights}
