"""Collects a page of a guest's data for ``export_guest`` or ``export_order``.

The pages list the orders with their documents and reviews first, and then the
withdrawals. The cursor is therefore one of ``find_orders``, or one of
``list_withdrawals``. Reviews that do not fit beside their order follow it on pages of
their own, which have a third kind of cursor.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Final, TypeVar

import msgspec
from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.base.limits import ORDERS_PAGE_BYTES_MAX
from cartnet.base.timeouts import gather
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.sender import send
from cartnet.shop.books.calls import GET_DOCUMENT, GetDocumentArgs
from cartnet.shop.customers.calls import ExportGuestArgs, ExportOrderArgs
from cartnet.shop.customers.guest_data import is_guest_with, is_same_address
from cartnet.shop.customers.results import GuestData
from cartnet.shop.documents.results import Document
from cartnet.shop.orders.calls import FIND_ORDERS, GET_ORDER, FindOrders, GetOrderArgs
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.search.criteria import OrderPosition
from cartnet.shop.orders.views import for_download
from cartnet.shop.product_reviews.calls import LIST_ORDER_REVIEWS
from cartnet.shop.product_reviews.results import OrderReviews
from cartnet.shop.unsubscribes.sweep import read_order_unsubscribe, read_unsubscribe
from cartnet.shop.withdrawals.calls import (
    HASH_DIGITS,
    LIST_WITHDRAWALS,
    WITHDRAWALS_PER_PAGE_MAX,
    ListWithdrawalsArgs,
)

if TYPE_CHECKING:
    from cartnet.shop.api.call import Call
    from cartnet.shop.api.request_context import RequestContext
    from cartnet.shop.product_reviews.results import OwnProductReview
    from cartnet.shop.routing.routes import Routes
    from cartnet.shop.unsubscribes.results import Unsubscribe
    from cartnet.shop.withdrawals.results import Withdrawal

A = TypeVar("A", bound=Arguments)
T = TypeVar("T")

_WITHDRAWALS_CURSOR: Final = re.compile(rf"[0-9]{{1,15}}-[0-9a-f]{{{HASH_DIGITS}}}")

_REVIEWS_CURSOR: Final = re.compile(r"r([0-9]{0,19})-([0-9]{1,15}-(.+))")
"""The last review's id, if any, and its order's position, which ends with its id."""

_ALL_WITHDRAWALS: Final = f"{'9' * 15}-{'f' * HASH_DIGITS}"
"""The cursor that precedes the newest withdrawal."""


class GuestExport:
    """Answers one request, by making other staff calls with the caller's rights."""

    def __init__(self, routes: Routes, context: RequestContext[Any]) -> None:
        self._routes = routes
        self._context = context
        self._args: ExportGuestArgs | ExportOrderArgs = context.args

    async def read_page(self) -> GuestData:
        page = await self._read_lists()
        if self._args.before is not None:
            return page
        return replace(page, unsubscribe=await self._read_unsubscribe(page))

    async def _read_unsubscribe(self, first_page: GuestData) -> Unsubscribe | None:
        forwarder, deadline = self._routes.forwarder, self._context.deadline
        if isinstance(self._args, ExportOrderArgs):
            (order,) = first_page.orders
            return await read_order_unsubscribe(forwarder, order, deadline)
        return await read_unsubscribe(forwarder, self._args.email, deadline)

    async def _read_lists(self) -> GuestData:
        before = self._args.before
        if before is not None and _WITHDRAWALS_CURSOR.fullmatch(before):
            return await self._add_withdrawals(GuestData((), before))
        if before is not None and (cursor := _REVIEWS_CURSOR.fullmatch(before)):
            return await self._continue_reviews(cursor[3], cursor[1] or None)
        if isinstance(self._args, ExportOrderArgs):
            order = await self._fetch(GET_ORDER, GetOrderArgs(self._args.order))
            documents = tuple(await self._read_documents(order))
            page = GuestData((for_download(order),), _ALL_WITHDRAWALS, documents)
            written = await self._read_reviews(order)
            is_full = _size([page, written]) > ORDERS_PAGE_BYTES_MAX
            if written.next or (written.reviews and is_full):
                return replace(page, next=_reviews_cursor(order))
            page = replace(page, product_reviews=written.reviews)
        else:
            page = await self._read_orders(self._args.email, before)
        if page.next != _ALL_WITHDRAWALS:
            return page
        longer = await self._add_withdrawals(page)
        return longer if _size(longer) <= ORDERS_PAGE_BYTES_MAX else page

    async def _read_orders(self, email: str, before: str | None) -> GuestData:
        """Return a page of the guests' orders with the address."""
        search = FindOrders(buyer=email, before=before)
        found = await self._fetch(FIND_ORDERS, search)
        orders: list[Order] = []
        documents: list[Document] = []
        reviews: list[OwnProductReview] = []
        cursor, bytes_left = found.next or _ALL_WITHDRAWALS, ORDERS_PAGE_BYTES_MAX
        for order in found.orders:
            if not is_guest_with(order.user, order.contact, email):
                continue
            of_order = await self._read_documents(order)
            written = await self._read_reviews(order)
            bytes_left -= _size([order, of_order, written.reviews])
            if orders and bytes_left < 0:
                cursor = str(OrderPosition.of(orders[-1]))
                break
            orders.append(for_download(order))
            documents += of_order
            if written.next or (written.reviews and bytes_left < 0):
                cursor = _reviews_cursor(order)
                break
            reviews += written.reviews
        return GuestData(
            tuple(orders), cursor, tuple(documents), product_reviews=tuple(reviews)
        )

    async def _continue_reviews(self, order_id: str, after: str | None) -> GuestData:
        """Return a page that has nothing but reviews of one order."""
        args = self._args
        order = await self._fetch(GET_ORDER, GetOrderArgs(order_id))
        if isinstance(args, ExportOrderArgs):
            is_own, following = order.id == args.order, _ALL_WITHDRAWALS
        else:
            is_own = is_guest_with(order.user, order.contact, args.email)
            following = str(OrderPosition.of(order))
        written = await self._read_reviews(order, after) if is_own else OrderReviews(())
        cursor = _reviews_cursor(order, written.next) if written.next else following
        return GuestData((), cursor, product_reviews=written.reviews)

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

    def _is_own(self, withdrawal: Withdrawal) -> bool:
        if isinstance(self._args, ExportOrderArgs):
            # An unverified statement may come from a stranger who mistyped a number.
            return withdrawal.verified and withdrawal.order == self._args.order
        return is_same_address(withdrawal.email, self._args.email)

    async def _add_withdrawals(self, page: GuestData) -> GuestData:
        """Add the next statements that come from the address, or name the order."""
        args = ListWithdrawalsArgs(limit=WITHDRAWALS_PER_PAGE_MAX, before=page.next)
        found = await self._fetch(LIST_WITHDRAWALS, args)
        if found.missing_shards:
            raise ApiError(
                "unavailable", "Part of the shop is not responding. Try again later."
            )
        own = [
            replace(each, resolved_by=None, internal_note=None)
            for each in found.withdrawals
            if self._is_own(each)
        ]
        return replace(page, withdrawals=tuple(own), next=found.next)

    async def _fetch(self, call: Call[A, T], args: A) -> T:
        response = await self._routes.call(call, args, self._context)
        return call.decode_response(msgspec.json.encode(response))


def _reviews_cursor(order: Order, after: str = "") -> str:
    return f"r{after}-{OrderPosition.of(order)}"


def _size(value: object) -> int:
    return len(msgspec.json.encode(value))
