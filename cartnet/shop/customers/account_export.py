"""Collects a page of an account's data for ``export_account``."""

from typing import override

from msgspec.structs import asdict

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.shop.accounts.rules import UNKNOWN_ACCOUNT
from cartnet.shop.api.identity import GET_ACCOUNT, AccountArgs
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.carts.results import CartLine
from cartnet.shop.customers.calls import READ_ACCOUNT_CART, ExportAccountArgs
from cartnet.shop.customers.guest_export import Export
from cartnet.shop.customers.results import AccountData, CustomerData
from cartnet.shop.orders.calls import GET_ORDER, FindOrders, GetOrderArgs
from cartnet.shop.orders.contacts import fold_email
from cartnet.shop.orders.results import Order
from cartnet.shop.routing.routes import Routes
from cartnet.shop.sessions.users import is_guest
from cartnet.shop.unsubscribes.results import Unsubscribe
from cartnet.shop.unsubscribes.sweep import read_order_unsubscribe
from cartnet.shop.withdrawals.results import Withdrawal


class AccountExport(Export):
    """Exports the data that an account's owner can download herself."""

    def __init__(
        self, routes: Routes, context: RequestContext[ExportAccountArgs]
    ) -> None:
        super().__init__(routes, context)
        self._user = context.args.user
        self._alias: str | None = None

    async def read_page(self) -> AccountData:
        if is_guest(self._user):
            UNKNOWN_ACCOUNT.raise_()
        account = await self._fetch(GET_ACCOUNT, AccountArgs(self._user))
        self._user = account.user  # The caller may have used another letter case.
        self._alias = account.alias
        page = await self._read_lists()
        is_first = self._before is None
        return AccountData(
            **asdict(page),
            account=account if is_first else None,
            cart=await self._read_cart() if is_first else (),
            unsubscribes=await self._read_unsubscribes(page),
        )

    @override
    async def _read_orders(self) -> CustomerData:
        return await self._search(FindOrders(user=self._user, before=self._before))

    @override
    async def _is_own_order(self, order: Order) -> bool:
        return order.user in (self._user, self._alias or self._user)

    @override
    async def _is_own_withdrawal(self, withdrawal: Withdrawal) -> bool:
        # An unverified statement may come from a stranger who mistyped a number.
        if not withdrawal.verified or withdrawal.order is None:
            return False
        try:
            order = await self._fetch(GET_ORDER, GetOrderArgs(withdrawal.order))
        except ApiError as error:
            if error.code != "not_found":
                raise
            return False  # A restore has lost the order.
        return await self._is_own_order(order)

    async def _read_cart(self) -> tuple[CartLine, ...]:
        call, deadline = READ_ACCOUNT_CART(self._user), self._context.deadline
        shards = await self._routes.forwarder.shards.all(deadline)
        carts = await gather(
            send(shard.call, call, resend=True, deadline=deadline) for shard in shards
        )
        return tuple(line for cart in carts for line in cart.items)

    async def _read_unsubscribes(self, page: CustomerData) -> tuple[Unsubscribe, ...]:
        """Return the record of each address in a page's orders, if it has one."""
        oldest = {
            fold_email(order.contact.email): order
            for order in page.orders
            if order.contact and order.contact.email
        }
        forwarder, deadline = self._routes.forwarder, self._context.deadline
        records = await gather(
            read_order_unsubscribe(forwarder, order, deadline)
            for order in oldest.values()
        )
        return tuple(filter(None, records))
