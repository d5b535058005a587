"""A shard's handlers for order calls from customers and, through balancers, staff."""

from __future__ import annotations

import hmac
from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.replication.objects.group import group_id
from cartnet.shop.accounts.deletion import GUEST
from cartnet.shop.api.definitions import writes_via
from cartnet.shop.checkout.coordinator import DeposedError
from cartnet.shop.machines.results import Order, ReturnBegun
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders import search
from cartnet.shop.orders.fulfilment import UNKNOWN
from cartnet.shop.orders.views import for_customer, for_staff

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.api.dispatcher import Answering
    from cartnet.shop.api.request_context import Asked, Method
    from cartnet.shop.checkout.coordinator import Coordinator
    from cartnet.shop.machines.results import Orders


class OrderCalls:
    """Handles the calls that read and change a shard's orders.

    :ivar public: The handlers that any client may call, by call name.
    :ivar internal: The handlers that only balancers may call, by call name.
    """

    def __init__(self, coordinator: Coordinator) -> None:
        """:param coordinator: Restocks cancelled orders."""
        self._coordinator = coordinator
        self.public: Mapping[str, Method] = {
            "list_orders": self._list_orders,
            "get_order": self._get_order,
            "cancel_order": self._handle,
        }
        self.internal: Mapping[str, Method] = {
            "view_order": self._view_order,
            "find_orders": self._find_orders,
            "list_events": self._list_events,
            **dict.fromkeys(writes_via("order"), self._handle),
        }

    answering: Answering
    """Set by the owner after construction, because it is built from these handlers."""

    def _user(self, asked: Asked) -> Callable[[Tables], str | None]:
        """Return a query for the calling customer, which is None for staff."""
        if asked.caller.trusted and asked.request.session is None:
            return lambda tables: None
        return self.answering.user(asked)

    async def _list_orders(self, asked: Asked) -> object:
        user, args = self.answering.user(asked), asked.args

        def query(tables: Tables) -> Orders:
            page = orders.listing(tables, user(tables), args.limit, args.before)
            return replace(page, orders=tuple(map(for_customer, page.orders)))

        return await self.answering.shown(asked, query)

    async def _get_order(self, asked: Asked) -> object:
        user, order = self._user(asked), asked.args.order

        def query(tables: Tables) -> Order:
            customer = user(tables)
            found = orders.find(tables, customer, order)
            if found is None and customer is None:
                UNKNOWN.raise_()
            if found is None:
                raise Refused("not_found", "There is no such order of yours.")
            return for_staff(found) if customer is None else for_customer(found)

        return await self.answering.shown(asked, query)

    async def _view_order(self, asked: Asked) -> object:
        """Return an order to a caller who has the secret of its private link."""
        found = await self.answering.read_now(
            asked, lambda tables: orders.find(tables, None, asked.args.order)
        )
        # An older process on PostgreSQL leaves the key when it deletes an account.
        if found is None or found.user == GUEST:
            UNKNOWN.raise_()
        if not hmac.compare_digest(found.access_key or "", asked.args.access_key):
            UNKNOWN.raise_()
        return for_customer(found)

    async def _handle(self, asked: Asked) -> object:
        has_internal_note = getattr(asked.args, "internal_note", None) is not None
        if has_internal_note and self.answering.store.version < versions.V7:
            raise Refused(
                "unavailable",
                "this shard is still being upgraded: leave out the internal note until"
                " that is done",
            )
        order = await self._change(asked)
        return for_staff(order) if asked.args.by else for_customer(order)

    async def _change(self, asked: Asked) -> Order:
        """Propose a change to an order. If that starts a restock, wait for it to
        finish.
        """
        session = None if asked.args.by else self.answering.session(asked)
        command = self.answering.command(asked, session)
        answer = await self.answering.propose(command, asked.deadline)
        if not isinstance(answer, ReturnBegun):
            assert isinstance(answer, Order)
            return answer
        settled = self._coordinator.settle(answer)
        try:
            returned = await self.answering.until(
                asked.deadline, settled, _not_returned
            )
        except DeposedError:
            raise _not_returned() from None
        if not isinstance(returned, Order):
            raise _not_returned()
        return returned

    async def _find_orders(self, asked: Asked) -> object:
        if self.answering.store.version < versions.HANDLED:
            raise Refused(
                "unavailable",
                "this shard is still being upgraded: its orders can be searched once"
                " that is done",
            )
        wanted = search.Wanted(**msgspec.structs.asdict(asked.args))

        def query(tables: Tables) -> Orders:
            try:
                page = search.find(tables, wanted)
            except ValueError:
                raise Refused("not_found", "There is no such page of orders.") from None
            return replace(page, orders=tuple(map(for_staff, page.orders)))

        return await self.answering.read_now(asked, query)

    async def _list_events(self, asked: Asked) -> object:
        """Return the orders of the requested events that this replica has, up to a
        page.
        """
        args = asked.args

        def query(tables: Tables) -> dict[str, Any]:
            if group_id(tables) != args.group_id:
                UNKNOWN.raise_()
            found = orders.events(tables, args.after, args.through)
            shown = found if args.with_access_keys else map(for_staff, found)
            return {"orders": orders.fitting(shown)}

        return await self.answering.read(asked, query)


def _not_returned() -> Refused:
    return Refused(
        "timeout",
        "the order is cancelled, and its stock will be back without your help: asking"
        " again finds out",
    )
