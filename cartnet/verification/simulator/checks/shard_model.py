"""A reference model of a shard: accounts, idempotency keys, carts and orders."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from cartnet.base import versions
from cartnet.verification.simulator.checks.log_model import LogBook
from cartnet.verification.simulator.checks.order_model import (
    Bought,
    OrderBook,
    OrdersBook,
)


@dataclass
class CartBook:
    """A user's cart.

    :ivar version: the number of changes to its lines.
    :ivar lines: the quantity of each item, in the order added.
    :ivar pending: the id of the pending order for which the cart is frozen.
    """

    version: int = 0
    lines: dict[str, int] = field(default_factory=dict)
    pending: str | None = None


class ShardBook(LogBook):
    """A shard's expected state after the entries applied so far.

    :ivar accounts: the password hash and creation key of each account.
    :ivar keys: the call for which each (user or staff member, idempotency key) was
        used.
    :ivar orders: the shard's orders and their events.
    """

    def __init__(self) -> None:
        super().__init__()
        self.group_id: str | None = None
        self.accounts: dict[str, tuple[str, str | None]] = {}
        self.carts: dict[str, CartBook] = {}
        self.keys: dict[tuple[str, str], str] = {}
        self.orders = OrdersBook()
        self._sessions: dict[str, str] = {}

    def apply(self, index: int, payload: bytes) -> None:
        command = self.read(payload)
        what = command.pop("do")
        match what:
            case "note_ahead" | "record_currency":
                pass
            case "found":
                self.group_id = self.group_id or command["group_id"]
            case "create_account":
                made = command["password_hash"], command["key"]
                self.accounts.setdefault(command["username"], made)
            case "open_session":
                user = command["username"]
                account = self.accounts.get(user)
                if account is not None and account[0] == command["password_hash"]:
                    self._sessions[command["session"]] = user
            case "close_session":
                self._sessions.pop(command["session"], None)
            case "finish_checkout":
                self._finish(**command)
            case "expire_order":
                self.orders.expire(command["order"], self.time, self.date)
            case "finish_return":
                self.orders.returned(command["order"])
            case "mark_order" | "cancel_order" | "confirm_payment" | "confirm_refund":
                self._handle(what, command)
            case _:
                self._once(index, what, command)

    def _once(self, index: int, what: str, command: dict[str, Any]) -> None:
        user = self._sessions.get(command.pop("session"))
        key = command.pop("key")
        if user is None or (key is not None and (user, key) in self.keys):
            return
        if self._do(index, user, key, what, command) and key is not None:
            self.keys[user, key] = "checkout" if what == "begin_checkout" else what

    def _do(
        self, index: int, user: str, key: str | None, what: str, command: dict[str, Any]
    ) -> bool:
        """Apply a cart or checkout command. Return whether it consumed its key."""
        cart = self.carts.get(user, CartBook())
        if command.get("unknown_item") and (
            what == "add_to_cart" or command.get("quantity")
        ):
            return True
        if cart.pending is not None:
            return False
        if what == "begin_checkout":
            if command.get("cart_version") not in (None, cart.version):
                return True
            if cart.lines and self.group_id is None:
                return False
            if cart.lines:
                cart.pending = f"{self.group_id}-{index}"
                order = OrderBook(user, key, [*cart.lines.items()])
                self.orders.begin(cart.pending, order)
            return True
        item, quantity = command["item"], command.get("quantity", 0)
        present = cart.lines.get(item, 0)
        if what == "add_to_cart":
            quantity += present
        if quantity != present:
            cart.version += 1
            cart.lines[item] = quantity
            if quantity == 0:
                del cart.lines[item]
            self.carts[user] = cart
        return True

    def _finish(
        self, order: str, decision: dict[str, Any], payment_seconds: int = 0
    ) -> None:
        book = self.orders.known.get(order)
        if book is None or book.bought is not None:
            return
        cart = self.carts[book.user]
        cart.pending = None
        bought = None
        if decision["type"] == "taken":
            bought = Bought.of(decision)
            cart.lines.clear()
            cart.version += 1
        self.orders.finish(
            order,
            bought,
            self.time + payment_seconds if payment_seconds else None,
            self.date,
            told=self.version >= versions.HANDLED,
        )

    def _handle(self, what: str, command: dict[str, Any]) -> None:
        """Apply an order command. Those that are not naturally idempotent use a key."""
        session, key, staff = command["session"], command["key"], command.get("by")
        by = staff or self._sessions.get(session)
        keyed = what in ("mark_order", "confirm_refund")
        if by is None or (keyed and (by, key) in self.keys):
            return
        decided = self.orders.do(
            what, by, command, self.date, is_staff=staff is not None
        )
        if decided and key is not None:
            self.keys[by, key] = what
