"""API calls for a customer's data, and for the usernames that a lost shard gives up."""

from typing import Annotated, Final

from cartnet.base import versions
from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.replication.rpc.field_types import Index
from cartnet.shop.accounts.results import AccountList, UsernameList
from cartnet.shop.api.annotations import Logged
from cartnet.shop.api.call import Call
from cartnet.shop.api.field_types import Email, OrderId, PageCursor, SingleLine
from cartnet.shop.api.identity import IdentityArgs
from cartnet.shop.carts import rules as carts
from cartnet.shop.carts.results import Cart
from cartnet.shop.customers.commands import RaiseEpoch
from cartnet.shop.customers.results import (
    AccountData,
    ErasedOrders,
    GuestData,
    OpenOrders,
)
from cartnet.shop.unsubscribes.results import FoundUnsubscribe


class GuestArgs(Arguments, frozen=True):
    email: Email


class GuestOrdersArgs(GuestArgs, frozen=True, omit_defaults=True):
    """Selects the orders that guests have placed with an address.

    :ivar abandoned: The aliases whose orders count too, as their accounts are gone.
    """

    abandoned: Annotated[tuple[str, ...], Since(versions.V15)] = ()


class ExportGuestArgs(GuestArgs, frozen=True):
    before: PageCursor | None = None


class ExportAccountArgs(Arguments, frozen=True):
    """Selects a page of an account's data.

    :ivar user: The account's username.
    """

    user: Logged[SingleLine]
    before: PageCursor | None = None


class OrderDataArgs(Arguments, frozen=True):
    order: Logged[OrderId]


class ExportOrderArgs(OrderDataArgs, frozen=True):
    before: PageCursor | None = None


class RaiseEpochArgs(Arguments, frozen=True):
    epoch: Index


class ListNamesArgs(Arguments, frozen=True):
    """Selects the page of usernames that follows the name in ``after``."""

    after: str = ""


EXPORT_GUEST: Final = Call(
    "export_guest",
    ExportGuestArgs,
    "staff",
    "List the orders that guests have placed with an email address, in any letter"
    " case, with their documents and that address's withdrawals, but without staff"
    " notes. It also needs the right `orders`. Pass `next` as `before` until it is"
    " null, even after an empty page",
    GuestData,
    http="POST /guests/export",
    errors=("not_found",),
    right="customers",
    is_large=True,
    group="router",
    audit="staff",
    is_export=True,
)

ERASE_GUEST: Final = Call(
    "erase_guest",
    GuestArgs,
    "staff",
    "Anonymise the orders that guests have placed with an email address, in any"
    " letter case, and erase the record that it has unsubscribed. The call fails with"
    " `conflict` while any of the orders is in progress",
    ErasedOrders,
    http="POST /guests/erase",
    errors=("conflict",),
    right="customers",
    group="router",
    audit="staff",
)

EXPORT_ACCOUNT: Final = Call(
    "export_account",
    ExportAccountArgs,
    "staff",
    "Get an account's details, cart and orders, with their documents, reviews and"
    " verified withdrawals, in pages like those of `export_guest`. It also needs the"
    " right `orders`",
    AccountData,
    http="POST /account/export",
    errors=("not_found",),
    right="customers",
    is_large=True,
    group="router",
    audit="staff",
    is_export=True,
)

EXPORT_ORDER: Final = Call(
    "export_order",
    ExportOrderArgs,
    "staff",
    "Get one order with its documents and the withdrawals that name it, in pages like"
    " those of `export_guest`. It also needs the right `orders`",
    GuestData,
    http="POST /orders/{id=order}/export",
    errors=("not_found",),
    right="customers",
    is_large=True,
    group="router",
    audit="staff",
    is_export=True,
)

ERASE_ORDER: Final = Call(
    "erase_order",
    OrderDataArgs,
    "staff",
    "Anonymise one order of a guest, such as one without an email address. If it"
    " is already anonymised, remove any notes and payment reference added since. The"
    " call fails with `conflict` if the order is in progress, or belongs to an account",
    ErasedOrders,
    http="POST /orders/{id=order}/erase",
    errors=("not_found", "conflict"),
    right="customers",
    group="order",
    audit="staff",
)

GET_ORDER_UNSUBSCRIBE: Final = Call(
    "get_order_unsubscribe",
    OrderDataArgs,
    "user",
    "Get the record that an order's email address has unsubscribed from marketing"
    " since the order was placed, or null",
    FoundUnsubscribe,
    http="GET /orders/{id=order}/unsubscribe",
    errors=("not_found",),
    right="orders",
    is_read=True,
    group="router",
)

LIST_OPEN_GUEST_ORDERS: Final = Call(
    "list_open_guest_orders",
    GuestOrdersArgs,
    "replica",
    response=OpenOrders,
    is_read=True,
    group="shard",
)

ERASE_GUEST_ORDERS: Final = Call(
    "erase_guest_orders",
    GuestOrdersArgs,
    "replica",
    response=ErasedOrders,
    group="shard",
)

READ_ACCOUNT_CART: Final = Call(
    "read_account_cart",
    ExportAccountArgs,
    "replica",
    response=Cart,
    group="shard",
    query=lambda tables, args: carts.read(tables, args.user),
)

GUEST_CALLS: Final = (
    EXPORT_GUEST,
    ERASE_GUEST,
    EXPORT_ACCOUNT,
    EXPORT_ORDER,
    ERASE_ORDER,
    GET_ORDER_UNSUBSCRIBE,
    LIST_OPEN_GUEST_ORDERS,
    ERASE_GUEST_ORDERS,
    READ_ACCOUNT_CART,
)

RAISE_EPOCH: Final = Call(
    "raise_epoch", RaiseEpochArgs, "replica", group="shard", command=RaiseEpoch
)

LIST_ACCOUNTS: Final = Call(
    "list_accounts",
    ListNamesArgs,
    "replica",
    response=AccountList,
    is_read=True,
    group="shard",
)

RELEASE_NAME: Final = Call("release_name", IdentityArgs, "replica", group="shard")

LIST_RELEASED_NAMES: Final = Call(
    "list_released_names",
    ListNamesArgs,
    "replica",
    response=UsernameList,
    is_read=True,
    group="shard",
)

CALLS: Final = (RAISE_EPOCH, LIST_ACCOUNTS, RELEASE_NAME, LIST_RELEASED_NAMES)
