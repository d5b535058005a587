"""Results and API responses for a customer's data."""

import msgspec

from cartnet.shop.carts.results import CartLine
from cartnet.shop.documents.results import Document
from cartnet.shop.orders.results import Orders
from cartnet.shop.product_reviews.results import OwnProductReview
from cartnet.shop.sessions.users import AccountDetails
from cartnet.shop.unsubscribes.results import Unsubscribe
from cartnet.shop.withdrawals.results import Withdrawal


class CustomerData(Orders, frozen=True):
    """A page of a customer's data. ``next`` is null on the last page.

    :ivar documents: The invoices and credit notes of this page's orders.
    :ivar withdrawals: The customer's statements of withdrawal.
    :ivar product_reviews: The reviews that this page's orders have written. If those of
        an order do not fit, they follow on pages without orders.
    """

    documents: tuple[Document, ...] = ()
    withdrawals: tuple[Withdrawal, ...] = ()
    product_reviews: tuple[OwnProductReview, ...] = ()


class GuestData(CustomerData, frozen=True):
    """A page of a guest's data. ``next`` is null on the last page.

    :ivar unsubscribe: The record that the address has unsubscribed from marketing. Only
        the first page has it.
    """

    unsubscribe: Unsubscribe | None = None


class AccountData(CustomerData, frozen=True):
    """A page of an account's data. ``next`` is null on the last page.

    :ivar account: The account's details. Only the first page has them, and ``cart``.
    :ivar unsubscribes: The records that the addresses of this page's orders have
        unsubscribed from marketing since. One record can appear on several pages.
    """

    account: AccountDetails | None = None
    cart: tuple[CartLine, ...] = ()
    unsubscribes: tuple[Unsubscribe, ...] = ()


class ErasedOrders(msgspec.Struct, frozen=True):
    """The number of orders that this call has anonymised."""

    erased: int


class OpenOrders(msgspec.Struct, frozen=True, omit_defaults=True):
    """The ids of some orders that prevent an erasure.

    :ivar aliases: The aliases whose orders have the address, and were left out.
    """

    orders: tuple[str, ...]
    aliases: tuple[str, ...] = ()
