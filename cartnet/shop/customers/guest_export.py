"""Collects a page of a customer's data, as for ``export_guest`` or ``export_order``.

The pages list the orders with their documents and reviews first, and then the
withdrawals. The cursor is therefore one of ``find_orders``, or one of
``list_withdrawals``. Reviews that do not fit beside their order follow it on pages of
their own, which have a third kind of cursor.
"""

import re
from abc import ABC, abstractmethod
from itertools import compress
from typing import Any, Final, override

import msgspec
from msgspec.structs import asdict, replace

from cartnet.base.errors import ApiError
from cartnet.base.limits import ORDERS_PAGE_BYTES_MAX
from cartnet.base.timeouts import gather
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.api.sender import send
from cartnet.shop.books.calls import GET_DOCUMENT, GetDocumentArgs
from cartnet.shop.customers import aliases
from cartnet.shop.customers.calls import ExportGuestArgs, ExportOrderArgs
from cartnet.shop.customers.guest_data import is_guest_with, is_same_address
from cartnet.shop.customers.results import CustomerData, GuestData
from cartnet.shop.documents.results import Document
from cartnet.shop.orders.calls import FIND_ORDERS, GET_ORDER, FindOrders, GetOrderArgs
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.search.criteria import OrderPosition
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.orders.views import for_download
from cartnet.shop.product_reviews.calls import LIST_ORDER_REVIEWS
from cartnet.shop.product_reviews.results import OrderReviews, OwnProductReview
from cartnet.shop.routing.routes import Routes
from cartnet.shop.unsubscribes.sweep import read_order_unsubscribe, read_unsubscribe
from cartnet.shop.withdrawals.calls import (
    HASH_DIGITS,
    LIST_WITHDRAWALS,
    WITHDRAWALS_PER_PAGE_MAX,
    ListWithdrawalsArgs,
)
from cartnet.shop.withdrawals.results import Withdrawal

_WITHDRAWALS_CURSOR: Final = re.compile(rf"[0-9]{{1,15}}-[0-9a-f]{{{HASH_DIGITS}}}")

_REVIEWS_CURSOR: Final = re.compile(r"r([0-9]{0,19})-([0-9]{1,15}-(.+))")
"""The last review's id, if any, and its order's position, which ends with its id."""

_ALL_WITHDRAWALS: Final = f"{'9' * 15}-{'f' * HASH_DIGITS}"
"""The cursor that precedes the newest withdrawal."""


class Export(ABC):
    """Answers one request, by making other staff calls with the caller's rights."""

    def __init__(self, routes: Routes, context: RequestContext[Any]) -> None:
        self._routes = routes
        self._context = context
        self._before: str | None = context.args.before

    @abstractmethod
    async def _read_orders(self) -> CustomerData:
        """Return the requested page of orders, with their documents and reviews."""

    @abstractmethod
    async def _is_own_order(self, order: Order) -> bool: ...

    @abstractmethod
    async def _is_own_withdrawal(self, withdrawal: Withdrawal) -> bool: ...

    def _cursor_after(self, order: Order) -> str:
        return str(OrderPosition.of(order))

    async def _read_lists(self) -> CustomerData:
        before = self._before
        if before is not None and _WITHDRAWALS_CURSOR.fullmatch(before):
            return await self._add_withdrawals(CustomerData((), before))
        if before is not None and (cursor := _REVIEWS_CURSOR.fullmatch(before)):
            return await self._continue_reviews(cursor[3], cursor[1] or None)
        page = await self._read_orders()
        if page.next != _ALL_WITHDRAWALS:
            return page
        longer = await self._add_withdrawals(page)
        return longer if _size(longer) <= ORDERS_PAGE_BYTES_MAX else page

    async def _search(self, search: FindOrders) -> CustomerData:
        """Return a page of the customer's own orders among those of a search."""
        found = await self._fetch(FIND_ORDERS, search)
        orders: list[Order] = []
        documents: list[Document] = []
        reviews: list[OwnProductReview] = []
        cursor, bytes_left = found.next or _ALL_WITHDRAWALS, ORDERS_PAGE_BYTES_MAX
        for order in found.orders:
            if not await self._is_own_order(order):
                continue
            of_order = await self._read_documents(order)
            written = await self._read_reviews(order)
            bytes_left -= _size([order, of_order, written.reviews])
            if orders and bytes_left < 0:
                cursor = str(OrderPosition.of(orders[-1]))
                break
            orders.append(_for_export(order))
            documents += of_order
            if written.next or (written.reviews and bytes_left < 0):
                cursor = _reviews_cursor(order)
                break
            reviews += written.reviews
        return CustomerData(
            tuple(orders), cursor, tuple(documents), product_reviews=tuple(reviews)
        )

    async def _continue_reviews(self, order_id: str, after: str | None) -> CustomerData:
        """Return a page that has nothing but reviews of one order."""
        order = await self._fetch(GET_ORDER, GetOrderArgs(order_id))
        is_own, following = await self._is_own_order(order), self._cursor_after(order)
        written = await self._read_reviews(order, after) if is_own else OrderReviews(())
        cursor = _reviews_cursor(order, written.next) if written.next else following
        return CustomerData((), cursor, product_reviews=written.reviews)

    async def _read_reviews(
        self, order: Order, after: str | None = None
    ) -> OrderReviews:
        if order.first_shipped_at() is None:
            return OrderReviews(())
        return await send(
            self._routes.forwarder.inventory.call,
            LIST_ORDER_REVIEWS(order.id, after),
            resend=True,
            deadline=self._context.deadline,
        )

    async def _read_documents(self, order: Order) -> list[Document]:
        return await gather(
            self._fetch(GET_DOCUMENT, GetDocumentArgs(order.id, each.id))
            for each in order.documents or ()
        )

    async def _add_withdrawals(self, page: CustomerData) -> CustomerData:
        """Add the customer's own statements among the next few."""
        args = ListWithdrawalsArgs(limit=WITHDRAWALS_PER_PAGE_MAX, before=page.next)
        found = await self._fetch(LIST_WITHDRAWALS, args)
        if found.missing_shards:
            raise ApiError(
                "unavailable", "Part of the shop is not responding. Try again later."
            )
        are_own = await gather(map(self._is_own_withdrawal, found.withdrawals))
        own = [
            replace(each, resolved_by=None, internal_note=None)
            for each in compress(found.withdrawals, are_own)
        ]
        return replace(page, withdrawals=tuple(own), next=found.next)

    async def _fetch[A: Arguments, T](self, call: Call[A, T], args: A) -> T:
        return await self._routes.fetch(call, args, self._context)


class GuestExport(Export):
    """Exports the guests' orders and the withdrawals that have one email address."""

    def __init__(
        self, routes: Routes, context: RequestContext[ExportGuestArgs], ids: ShardIds
    ) -> None:
        super().__init__(routes, context)
        self._ids = ids
        self._email = context.args.email

    async def read_page(self) -> GuestData:
        page, record = await self._read_lists(), None
        if self._before is None:
            forwarder, deadline = self._routes.forwarder, self._context.deadline
            record = await read_unsubscribe(forwarder, self._email, deadline)
        return GuestData(**asdict(page), unsubscribe=record)

    @override
    async def _read_orders(self) -> CustomerData:
        return await self._search(FindOrders(buyer=self._email, before=self._before))

    @override
    async def _is_own_order(self, order: Order) -> bool:
        if not is_guest_with(order.user, order.contact, self._email):
            return False
        forwarder, deadline = self._routes.forwarder, self._context.deadline
        shard = await self._ids.of_order(order.id, deadline)
        return not await aliases.is_in_use(forwarder, order.user, shard, deadline)

    @override
    async def _is_own_withdrawal(self, withdrawal: Withdrawal) -> bool:
        return is_same_address(withdrawal.email, self._email)


class OrderExport(Export):
    """Exports one order, and the withdrawals that name it."""

    def __init__(
        self, routes: Routes, context: RequestContext[ExportOrderArgs]
    ) -> None:
        super().__init__(routes, context)
        self._order = context.args.order

    async def read_page(self) -> GuestData:
        page, record = await self._read_lists(), None
        if self._before is None:
            forwarder, deadline = self._routes.forwarder, self._context.deadline
            record = await read_order_unsubscribe(forwarder, page.orders[0], deadline)
        return GuestData(**asdict(page), unsubscribe=record)

    @override
    async def _read_orders(self) -> CustomerData:
        order = await self._fetch(GET_ORDER, GetOrderArgs(self._order))
        documents = tuple(await self._read_documents(order))
        page = CustomerData((_for_export(order),), _ALL_WITHDRAWALS, documents)
        written = await self._read_reviews(order)
        is_full = _size([page, written]) > ORDERS_PAGE_BYTES_MAX
        if written.next or (written.reviews and is_full):
            return replace(page, next=_reviews_cursor(order))
        return replace(page, product_reviews=written.reviews)

    @override
    async def _is_own_order(self, order: Order) -> bool:
        return order.id == self._order

    @override
    async def _is_own_withdrawal(self, withdrawal: Withdrawal) -> bool:
        # An unverified statement may come from a stranger who mistyped a number.
        return withdrawal.verified and withdrawal.order == self._order

    @override
    def _cursor_after(self, order: Order) -> str:
        return _ALL_WITHDRAWALS


def _for_export(order: Order) -> Order:
    """Return an order as its customer may download it, without advice for staff."""
    return replace(for_download(order), shipping_holds=None, exchange_problem=None)


def _reviews_cursor(order: Order, after: str = "") -> str:
    return f"r{after}-{OrderPosition.of(order)}"


def _size(value: object) -> int:
    return len(msgspec.json.encode(value))
