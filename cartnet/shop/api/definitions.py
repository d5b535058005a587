"""The registry of all calls, assembled from each feature's ``calls.py``.

The line protocol, HTTP, OpenAPI, WebSockets, the router and the tables in the
documentation all use these definitions.
"""

from __future__ import annotations

from typing import Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.escapes import quote_value
from cartnet.replication.rpc.arguments import (
    AddReplica,
    Arguments,
    Cancel,
    ReadCopy,
    RemoveReplica,
    Supervise,
    TakeCopy,
)
from cartnet.replication.rpc.call_table import CallTable
from cartnet.shop.accounts.results import (
    Account,
    GuestSession,
    MyRights,
    NewToken,
    OwnAccount,
    ResetLink,
    Session,
    Staff,
    Tokens,
    Whoami,
)
from cartnet.shop.api import arguments, responses
from cartnet.shop.api.call import Call, Via, by_name
from cartnet.shop.carts.commands import AddToCart, RemoveFromCart
from cartnet.shop.carts.results import PricedCart
from cartnet.shop.catalogue.commands import (
    ChangeStock,
    ImportItems,
    PutItem,
    RemoveItem,
    ResetInventory,
    SetStock,
)
from cartnet.shop.catalogue.results import (
    DescribedItems,
    Imported,
    Items,
    ShownItem,
    Staged,
)
from cartnet.shop.checkout.commands import Restock
from cartnet.shop.notifications.results import Receivers, UndeliveredMails
from cartnet.shop.orders.commands import (
    AssignOffsets,
    CancelOrder,
    ConfirmPayment,
    ConfirmRefund,
    MarkOrder,
)
from cartnet.shop.orders.results import OrderEvents, OrdersPage, PlacedOrder

SHOPPING: Final = by_name(
    Call(
        "create_account",
        arguments.CreateAccountArgs,
        "anyone",
        "Create an account. With `keep_orders` and a guest's session, the guest's"
        " orders move to it",
        Account,
        http="POST /accounts 201",
        errors=("username_taken", "rate_limited", "conflict"),
    ),
    Call(
        "create_guest",
        arguments.NoArguments,
        "anyone",
        "Shop without an account: gives a session, as `login` does",
        GuestSession,
        http="POST /session/guest 201",
        errors=("forbidden", "rate_limited"),
    ),
    Call(
        "login",
        arguments.LoginArgs,
        "anyone",
        "Log in: returns the session's token, which HTTP also sets as a cookie",
        Session,
        http="POST /session",
        errors=("unauthenticated", "rate_limited"),
    ),
    Call("logout", arguments.NoArguments, "user", "Log out", http="DELETE /session"),
    # Open to anyone, so that a browser can find out that it has no session.
    Call(
        "whoami",
        arguments.NoArguments,
        "anyone",
        "Whose session this is",
        Whoami,
        http="GET /session",
        via="session",
        is_read=True,
    ),
    Call(
        "get_inventory",
        arguments.GetInventoryArgs,
        "anyone",
        "All items by id, with their prices and stock",
        Items,
        http="GET /inventory",
        is_read=True,
        is_large=True,
    ),
    Call(
        "get_item",
        arguments.GetItemArgs,
        "anyone",
        "An item, with what its page says of it",
        ShownItem,
        http="GET /items/{item}",
        errors=("not_found",),
        is_read=True,
    ),
    Call(
        "watch_inventory",
        arguments.WatchInventoryArgs,
        "anyone",
        "Follow the inventory, by events. Over 32 watches are `overloaded`",
        errors=("overloaded",),
    ),
    Call(
        "get_cart",
        arguments.NoArguments,
        "shopper",
        "The cart",
        PricedCart,
        http="GET /cart",
        via="session",
        is_read=True,
    ),
    Call(
        "add_to_cart",
        arguments.arguments_for(AddToCart),
        "shopper",
        "Add to the cart; an item already there accumulates",
        PricedCart,
        http="POST /cart/items",
        errors=("not_found", "conflict", "too_large"),
    ),
    Call(
        "set_quantity",
        arguments.SetQuantityArgs,
        "shopper",
        "Set an item's quantity; 0 removes it",
        PricedCart,
        http="PUT /cart/items/{item}",
        errors=("not_found", "conflict", "too_large"),
    ),
    Call(
        "remove_from_cart",
        arguments.arguments_for(RemoveFromCart),
        "shopper",
        "Remove an item from the cart",
        PricedCart,
        http="DELETE /cart/items/{item}",
        errors=("conflict",),
        via="session",
    ),
    Call(
        "merge_cart",
        arguments.MergeCartArgs,
        "shopper",
        "Put all of some items into the cart, or none",
        PricedCart,
        http="POST /cart/merge",
        errors=("not_found", "conflict", "too_large"),
    ),
    Call(
        "checkout",
        arguments.CheckoutArgs,
        "shopper",
        "Order what is in the cart: all of it, or nothing. `version` is of the cart"
        " that the shopper sees; `too_large` is more than may be unpaid",
        PlacedOrder,
        http="POST /checkout 201",
        errors=(
            "out_of_stock",
            "price_changed",
            "cart_changed",
            "empty_cart",
            "conflict",
            "too_large",
        ),
    ),
    Call(
        "list_orders",
        arguments.ListOrdersArgs,
        "shopper",
        "Orders, newest first. `next` is an id for `before`, or null",
        OrdersPage,
        http="GET /orders",
        errors=("not_found",),
        via="session",
        is_read=True,
        is_large=True,
    ),
    Call(
        "get_order",
        arguments.GetOrderArgs,
        "user",
        "One order",
        PlacedOrder,
        http="GET /orders/{id=order}",
        errors=("not_found",),
        right="orders",
        is_read=True,
    ),
    Call(
        "view_order",
        arguments.ViewOrderArgs,
        "anyone",
        "One order, for whoever has its private link",
        PlacedOrder,
        http="POST /orders/{id=order}/view",
        errors=("not_found",),
    ),
    Call(
        "cancel_order",
        arguments.arguments_for(CancelOrder),
        "user",
        "Cancel an order, or take back one that was shipped; its stock is back then."
        " Shoppers cancel what is unpaid",
        PlacedOrder,
        http="POST /orders/{id=order}/cancel",
        errors=("not_found", "conflict"),
        right="orders",
    ),
    Call(
        "get_shop",
        arguments.NoArguments,
        "anyone",
        "The shop's name, and what it asks for. `mail` is whether it mails links to"
        " new passwords",
        responses.ShopInfo,
        http="GET /shop",
    ),
    Call(
        "cancel",
        Cancel,
        "anyone",
        "End the watch with this `id`; nothing follows on it",
        errors=("not_found",),
    ),
    Call("ping", arguments.NoArguments, "anyone", "Do nothing"),
    Call(
        "status",
        arguments.NoArguments,
        "anyone",
        "The replica's state; at replica ports only",
        responses.OwnStatus,
    ),
    Call(
        "heartbeat",
        arguments.NoArguments,
        "anyone",
        "Only `replica`, `term`, `role` and `leader`; at replica ports only",
        responses.OwnStatus,
    ),
)

ACCOUNTS: Final = by_name(
    Call(
        "get_rights",
        arguments.NoArguments,
        "user",
        "What whoever asks may do besides shopping",
        MyRights,
        http="GET /session/rights",
    ),
    Call(
        "get_account",
        arguments.AccountArgs,
        "user",
        "An account; staff names whose. `sessions` is how many it has",
        OwnAccount,
        http="GET /account",
        errors=("not_found",),
        via="account",
        right="customers",
    ),
    Call(
        "change_account",
        arguments.ChangeAccountArgs,
        "user",
        "Set where an account gets its mail. An empty text takes the address away",
        OwnAccount,
        http="PATCH /account",
        errors=("not_found", "rate_limited", "unauthenticated"),
        via="account",
        right="customers",
    ),
    Call(
        "change_password",
        arguments.ChangePasswordArgs,
        "user",
        "Set another password, which ends the account's other sessions",
        OwnAccount,
        http="POST /account/password",
        errors=("rate_limited", "conflict", "unauthenticated"),
    ),
    Call(
        "end_sessions",
        arguments.AccountArgs,
        "user",
        "Log an account out everywhere",
        http="POST /account/sessions/end",
        errors=("not_found",),
        via="account",
        right="customers",
    ),
    Call(
        "delete_account",
        arguments.DeleteAccountArgs,
        "user",
        "Forget an account; its orders stay, without its user. A `conflict` while"
        " orders are under way",
        http="DELETE /account",
        errors=("not_found", "conflict", "rate_limited"),
        via="account",
        right="customers",
    ),
    Call(
        "request_reset",
        arguments.RequestResetArgs,
        "anyone",
        "Have a link mailed that sets an account's password. The answer is the same"
        " without such an account; `forbidden` where the shop sends no mail",
        http="POST /password-reset",
        errors=("rate_limited", "forbidden"),
    ),
    Call(
        "reset_password",
        arguments.ResetPasswordArgs,
        "anyone",
        "Set an account's password by a link, which ends all sessions. `reset_token`"
        " is the link's end",
        http="PUT /password-reset",
        errors=("not_found", "rate_limited"),
    ),
    Call(
        "create_reset",
        arguments.CreateResetArgs,
        "staff",
        "Make a link that sets an account's password, for the staff to pass on",
        ResetLink,
        http="POST /password-reset/link",
        errors=("not_found",),
        via="account",
        right="customers",
    ),
)

CATALOGUE: Final = by_name(
    Call(
        "put_item",
        arguments.arguments_for(PutItem),
        "staff",
        "Add an item, or set its name, price and stock, and what else is given",
        Items,
        http="PUT /inventory/{item}",
        errors=("conflict", "too_large"),
        via="catalogue",
        right="catalogue",
        is_large=True,
    ),
    Call(
        "change_item",
        arguments.ChangeItemArgs,
        "staff",
        "Set only what is given of an item. So it need not touch stock that is being"
        " sold; an empty text takes a field away",
        Items,
        http="PATCH /inventory/{item}",
        errors=("not_found", "conflict"),
        via="catalogue",
        right="catalogue",
        is_large=True,
    ),
    Call(
        "remove_item",
        arguments.arguments_for(RemoveItem),
        "staff",
        "Remove an item",
        Items,
        http="DELETE /inventory/{item}",
        errors=("not_found", "conflict"),
        via="catalogue",
        right="catalogue",
        is_large=True,
    ),
    Call(
        "update_inventory",
        arguments.arguments_for(ChangeStock),
        "staff",
        "Add to an item's stock. Below zero is a `conflict`",
        Items,
        errors=("not_found", "conflict", "too_large"),
        via="catalogue",
        right="catalogue",
        is_large=True,
    ),
    Call(
        "reset_inventory",
        arguments.arguments_for(ResetInventory),
        "staff",
        "Go back to the items A, B and C, 100 of each",
        Items,
        http="POST /inventory/reset",
        errors=("conflict",),
        via="catalogue",
        right="catalogue",
        is_large=True,
    ),
    Call(
        "list_items",
        arguments.ListItemsArgs,
        "staff",
        "All items with their descriptions, some at a time. Hidden ones too; `after`"
        " is an item's id",
        DescribedItems,
        http="GET /items",
        via="catalogue",
        right="catalogue",
        is_large=True,
    ),
    Call(
        "stage_items",
        arguments.StageItemsArgs,
        "staff",
        "Send a part of a catalogue, which does not count yet. `items` are arguments"
        " of `change_item`",
        Staged,
        http="POST /imports/{batch}/parts",
        via="catalogue",
        right="catalogue",
    ),
    Call(
        "import_items",
        arguments.arguments_for(ImportItems),
        "staff",
        "Have all parts of a catalogue count, or none. `replace` removes items that"
        " it lacks; `check` changes nothing",
        Imported,
        http="POST /imports/{batch}",
        errors=("not_found", "conflict", "too_large"),
        via="catalogue",
        right="catalogue",
    ),
)

ORDERS: Final = by_name(
    Call(
        "find_orders",
        arguments.FindOrders,
        "staff",
        "All customers' orders, newest first. `text` is an order's number, id,"
        " tracking number or payment reference, or part of a name or an address;"
        " `refund` asks for what is to be paid back",
        OrdersPage,
        http="GET /orders/search",
        errors=("not_found",),
        right="orders",
        is_large=True,
    ),
    Call(
        "mark_order",
        arguments.arguments_for(MarkOrder),
        "staff",
        "Say how far an order is on its way. The customer sees `note`, but not"
        " `internal_note`",
        PlacedOrder,
        http="POST /orders/{id=order}/mark",
        errors=("not_found", "conflict"),
        via="order",
        right="orders",
    ),
    Call(
        "confirm_payment",
        arguments.arguments_for(ConfirmPayment),
        "staff",
        "An order was paid: places it, or notes what is to be paid back. The answer"
        " is the order as it was then",
        PlacedOrder,
        http="POST /orders/{id=order}/payment",
        errors=("not_found", "conflict"),
        via="order",
        right="payments",
    ),
    Call(
        "confirm_refund",
        arguments.arguments_for(ConfirmRefund),
        "staff",
        "What was paid for an order has been paid back",
        PlacedOrder,
        http="POST /orders/{id=order}/refund",
        errors=("not_found", "conflict"),
        via="order",
        right="payments",
    ),
    Call(
        "watch_orders",
        arguments.WatchOrdersArgs,
        "staff",
        "Follow what becomes of all orders, by events with `cursor` and `order`",
        errors=("not_found",),
        right="orders",
    ),
    Call(
        "list_order_events",
        arguments.ListOrderEventsArgs,
        "staff",
        "What has become of all orders, each change once, in one order",
        OrderEvents,
        http="GET /orders/events",
        errors=("not_found",),
        right="orders",
        is_large=True,
    ),
    Call(
        "list_receivers",
        arguments.NoArguments,
        "staff",
        "Who gets the events of orders",
        Receivers,
        http="GET /receivers",
        via="inventory",
        right="orders",
    ),
    Call(
        "resume_receiver",
        arguments.ResumeSubscriberArgs,
        "staff",
        "Try a receiver again that was stopped",
        Receivers,
        http="POST /receivers/{name}/resume",
        errors=("not_found",),
        via="inventory",
        right="orders",
    ),
    Call(
        "list_undelivered_mail",
        arguments.OrderMailArgs,
        "staff",
        "The mails about orders that were deferred or have failed",
        UndeliveredMails,
        http="GET /mail/undelivered",
        via="inventory",
        right="orders",
    ),
    Call(
        "retry_mail",
        arguments.OrderMailArgs,
        "staff",
        "Try undelivered mails again now; failed ones only with `order`",
        UndeliveredMails,
        http="POST /mail/retry",
        via="inventory",
        right="orders",
    ),
    Call(
        "create_token",
        arguments.CreateTokenArgs,
        "operator",
        "Let a program in, with some rights, for some days",
        NewToken,
        http="POST /tokens 201",
        errors=("conflict",),
    ),
    Call(
        "list_tokens",
        arguments.NoArguments,
        "operator",
        "Programs' tokens",
        Tokens,
        http="GET /tokens",
        via="session",
    ),
    Call(
        "remove_token",
        arguments.RemoveTokenArgs,
        "operator",
        "Let a program in no more",
        Tokens,
        http="DELETE /tokens/{name}",
        errors=("not_found",),
        via="session",
    ),
    Call(
        "put_staff",
        arguments.PutStaffArgs,
        "operator",
        "Let a shopper do some of what the operator does, or nothing. With empty"
        " `rights` they are no staff any more",
        Staff,
        http="PUT /staff/{user}",
        errors=("not_found", "too_large"),
    ),
    Call(
        "list_staff",
        arguments.NoArguments,
        "operator",
        "Shoppers with rights",
        Staff,
        http="GET /staff",
        via="session",
    ),
)

INTERNAL: Final = by_name(
    Call("locate", arguments.LocateArgs, "replica", is_read=True),
    Call("assign", arguments.AssignArgs, "replica"),
    Call("list_shards", arguments.NoArguments, "replica", is_read=True),
    Call("find_item", arguments.FindItemArgs, "replica", is_read=True),
    Call("find_staff", arguments.FindStaffArgs, "replica", is_read=True),
    Call("revoke_resets", arguments.RevokeResetsArgs, "replica"),
    Call("get_origin", arguments.NoArguments, "replica", is_read=True),
    Call("set_stock", arguments.arguments_for(SetStock), "replica"),
    Call("reset_operator_password", arguments.NoArguments, "replica"),
    Call("take", arguments.AllocateStockArgs, "replica"),
    Call("take_back", arguments.arguments_for(Restock), "replica"),
    Call(
        "place_events",
        arguments.arguments_for(AssignOffsets),
        "replica",
    ),
    Call("list_places", arguments.ListOffsetsArgs, "replica"),
    Call("watch_places", arguments.NoArguments, "replica"),
    Call(
        "list_events", arguments.ListEventsArgs, "replica", is_read=True, is_large=True
    ),
    Call("watch_cart", arguments.NoArguments, "replica"),
    Call("conservation", arguments.NoArguments, "replica", is_read=True),
    Call("supervise", Supervise, "replica"),
    Call("members", arguments.NoArguments, "replica", is_read=True),
    Call("add_replica", AddReplica, "replica"),
    Call("remove_replica", RemoveReplica, "replica"),
    Call("take_copy", TakeCopy, "replica"),
    Call("read_copy", ReadCopy, "replica"),
)

CALLS: Final = SHOPPING | ACCOUNTS | CATALOGUE | ORDERS | INTERNAL
"""The calls of the line protocol."""

STAFF_WRITES: Final = frozenset(
    name
    for name, call in CALLS.items()
    if call.access in ("staff", "operator") and call.command is not None
)


def writes_via(via: Via) -> list[str]:
    """Return the calls that are routed by ``via`` and map directly to a command."""
    return [name for name, call in CALLS.items() if call.via == via and call.command]


def decode_arguments(call: str, raw: msgspec.Raw, *, trusted: bool) -> Arguments:
    """Decode and validate a call's arguments.

    :param trusted: Whether the caller has proved the cluster secret.
    :raises Refused: ``bad_request``, with a message that names the invalid argument and
        its valid values; or ``forbidden`` if an untrusted caller makes an internal
        call.
    """
    found = CALLS.get(call)
    if found is None:
        raise ApiError("bad_request", f"there is no call {quote_value(call)}")
    if found.access == "replica" and not trusted:
        raise ApiError("forbidden", f"{call} is for the cluster's own replicas")
    return found.decode(bytes(raw), trusted=trusted)


CALL_TABLE: Final = CallTable(
    reads=frozenset(name for name, call in CALLS.items() if call.is_read),
    internal=frozenset(
        name for name, call in CALLS.items() if call.access == "replica"
    ),
    large=frozenset(name for name, call in CALLS.items() if call.is_large),
    decode_arguments=decode_arguments,
    downgrade_arguments=arguments.downgrade_arguments,
)
"""The shop's calls, as they are handed to the replication kit."""
