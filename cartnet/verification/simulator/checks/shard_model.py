"""A reference model of a shard: accounts, idempotency keys, carts and orders."""

import json
from collections import Counter
from dataclasses import dataclass, field
from typing import Any

from cartnet.replication.objects.commands import CommandRejected
from cartnet.verification.simulator.checks.inventory_model import DAY_SECONDS
from cartnet.verification.simulator.checks.log_model import LogModel
from cartnet.verification.simulator.checks.order_changes.exchanges import ExchangesModel
from cartnet.verification.simulator.checks.order_changes.model import OrderChangesModel
from cartnet.verification.simulator.checks.order_changes.steps import (
    FollowingModel,
    Snapshot,
)
from cartnet.verification.simulator.checks.order_model import (
    OrderModel,
    Purchase,
    ShardOrdersModel,
)
from cartnet.verification.simulator.checks.owners_model import OwnersModel, email_of


@dataclass
class CartModel:
    """A user's cart.

    :ivar version: the number of changes to its lines.
    :ivar lines: the quantity of each item, in the order added.
    :ivar pending: the id of the pending order for which the cart is frozen.
    """

    version: int = 0
    lines: dict[str, int] = field(default_factory=dict)
    pending: str | None = None
    texts: dict[str, Counter[str]] = field(default_factory=dict)


class ShardModel(LogModel):
    """A shard's expected state after the entries applied so far.

    :ivar accounts: each account's password hash, and the idempotency key that created
        the account.
    :ivar deleted_accounts: the same for the accounts that were deleted.
    :ivar keys: the call for which each (user or staff member, idempotency key) was
        used.
    :ivar orders: the shard's orders and their events.
    :ivar changes: the swaps of those orders, and the verdicts on changes to them.
    :ivar following: the steps by which linked orders follow each other.
    """

    def __init__(self) -> None:
        super().__init__()
        self.group_id: str | None = None
        self.accounts: dict[str, tuple[str, str | None]] = {}
        self.carts: dict[str, CartModel] = {}
        self.keys: dict[tuple[str, str], str] = {}
        self.orders = ShardOrdersModel()
        self.changes = OrderChangesModel(self.orders)
        self.following = FollowingModel(self.orders)
        self._exchanges = ExchangesModel(self.orders, self.following)
        self._owners = OwnersModel(self.orders)
        self.deleted_accounts: dict[str, tuple[str, str | None]] = {}
        self._sessions: dict[str, str] = {}
        self._created_at: dict[str, int] = {}
        self._epoch = 0

    def apply(self, index: int, payload: bytes) -> None:
        command = self.read(payload)
        kind = command.pop("do")
        self.changes.verdicts.clear()
        order = self.orders.known.get(command.get("order", ""))
        email = email_of(order) if order else ""
        self._apply_command(index, kind, command)
        if order and kind in ("correct_order", "follow_order"):
            self._owners.correct(command["order"], email)

    def _apply_command(self, index: int, kind: str, command: dict[str, Any]) -> None:
        is_refused = isinstance(self.outcome.result, CommandRejected)
        match kind:
            case "note_ahead" | "record_currency" | "revoke_resets" | "add_other_shard":
                pass
            case "fence_alias":
                pass  # The model follows the outcome of join_orders.
            case "keep_link" | "drop_link":
                pass  # They change no order.
            case "change_account":
                if not is_refused:
                    self._owners.emails[command["username"]] = command["email"] or ""
            case "delete_account":
                if not is_refused:
                    self._delete_account(command["username"])
            case "keep_order":
                if not is_refused:
                    owner = command.get("alias") or self._sessions[command["session"]]
                    self._owners.keep(command["order"], owner)
            case "settle_order":
                self._owners.settle(command["order"], command["user"], command["email"])
            case "join_orders":
                if not is_refused:
                    self._join(command)
            case "finish_documents" | "store_legacy_documents" | "erase_buyers":
                pass  # Documents have checks of their own.
            case "remove_shard_notices" | "remove_login_changes":
                pass  # The queues of mail to the owner are not modelled.
            case "index_orders":
                pass  # Lookups have checks of their own.
            case "store_withdrawal" | "finish_withdrawal_task":
                pass  # Withdrawals have checks of their own.
            case "resolve_withdrawal" | "discard_withdrawals":
                pass  # They reach an order only through sync_holds.
            case "found":
                self.group_id = self.group_id or command["group_id"]
            case "create_account":
                account_data = command["password_hash"], command["key"]
                user = command["username"]
                if command.get("epoch", 0) >= self._epoch and user not in self.accounts:
                    self.accounts[user] = account_data
                    self._created_at[user] = self.time
                    self._owners.emails[user] = command.get("email", "")
            case "open_guest":
                self.accounts[command["username"]] = "", None
                self._sessions[command["session"]] = command["username"]
            case "raise_epoch":
                self._epoch = max(self._epoch, command["epoch"])
            case "release_name":
                self._release(**command)
            case "open_session":
                user = command["username"]
                account = self.accounts.get(user)
                if account is not None and account[0] == command["password_hash"]:
                    self._sessions[command["session"]] = user
            case "close_session":
                self._sessions.pop(command["session"], None)
            case "begin_staff_order" | "begin_follow_up" | "begin_addition":
                self._begin_staff_order(index, command)
            case "begin_swap":
                if self._use_key("swap_items", command):
                    self.changes.begin_swap(index, command, self.outcome)
            case "finish_swap":
                self.changes.finish_swap(self.date, **command)
            case "resend_confirmation":
                if self._use_key(kind, command):
                    self.changes.resend(self.date, command, self.outcome.result)
            case "erase_guest_order":
                if getattr(self.outcome.result, "erased", 0):
                    self._erase(command["order"])
            case "record_order_migration":
                pass
            case "migrate_order":
                self._migrate(f"{self.group_id}-{command['order_index']}")
            case "remove_consent":
                self.orders.remove_consent(self.date, **command)
            case "change_order_email":
                if not self.following.blocks(kind, command):
                    self.orders.change_email(self.date, command)
            case "follow_order":
                self._follow(command)
            case "finish_checkout":
                self._finish_checkout(**command)
            case "announce_delay":
                self.orders.announce_delay(self.date, **command)
            case "sync_holds":
                flag = command.get("withdrawal")
                self.orders.sync_holds(command["order"], flag, self.outcome.cursor)
            case "expire_order":
                self.orders.expire(command["order"], self.time, self.date)
            case "finish_return":
                # A cancellation that names its lines has its order's index as an id.
                if command.get("refund") in (None, _index_of(command["order"])):
                    self.orders.finish_restock(command["order"])
            case (
                "open_payment_session"
                | "close_payment_session"
                | "update_clearing"
                | "update_refund"
                | "update_dispute"
                | "update_shipping_hold"
            ):
                self.orders.accept_changes(command["order"], kind, self.outcome.cursor)
            case _ if "order" in command:
                self._apply_order_command(index, kind, command)
            case _:
                self._apply_once(index, kind, command)

    def _use_key(self, call: str, command: dict[str, Any]) -> bool:
        """Store a command's idempotency key, and return whether to apply the command.

        A retry is not applied. Nor is a command for an unknown or busy order.
        """
        key = command["by"], command["key"]
        order = self.orders.known.get(command["order"])
        if key in self.keys or order is None or order.is_busy:
            return False
        if self.following.blocks(call, command):
            return False
        self.keys[key] = call
        return True

    def _join(self, command: dict[str, Any]) -> None:
        owner, guest = command["username"], self._sessions.get(command["guest_session"])
        exists = owner.startswith("~~") or owner in self.accounts
        if exists and guest is not None and guest.startswith("~"):
            self._owners.join(guest, owner, command["email"])

    def _erase(self, name: str) -> None:
        order = self.orders.known[name]
        self._anonymise(name)
        cart = self.carts.get(order.present_owner, CartModel())
        if any(cart.texts.get(item) for item in cart.lines):
            cart.version += 1
            cart.texts = {}

    def _anonymise(self, name: str) -> None:
        self.orders.known[name].is_erased = True
        self.orders.erase_messages(name)
        self.orders.erase_reference(name)

    def _migrate(self, name: str) -> None:
        """Follow the migration's decision, but only as far as the original allows."""
        order = self.orders.known[name]
        original = self.orders.known.get(order.entry.get("copied_from", ""), order)
        may_be_erased = original.is_erased and (order.follows or order.ships_with)
        match getattr(self.outcome.result, "outcome", None):
            case "transferred" if not original.is_erased:
                self._owners.place(name)
            case "erased" if may_be_erased:
                self._anonymise(name)
            case "cleaned" if order.is_erased:
                self._anonymise(name)

    def _release(self, username: str, created_at: int) -> None:
        """Erase an account whose username now belongs to another shard.

        The account must not have any orders.
        """
        if self._created_at.get(username) == created_at:
            self._remove_user(username)

    def _delete_account(self, username: str) -> None:
        """Erase an account or an alias. Its orders must fit into one batch."""
        for name, order in self.orders.known.items():
            if order.present_owner == username and not order.is_erased:
                self._anonymise(name)
        if username in self.accounts:
            self.deleted_accounts[username] = self.accounts[username]
            self._remove_user(username)

    def _remove_user(self, username: str) -> None:
        del self.accounts[username], self._created_at[username]
        self.carts.pop(username, None)
        self.keys = {key: call for key, call in self.keys.items() if key[0] != username}
        self._sessions = {
            session: user
            for session, user in self._sessions.items()
            if user != username
        }

    def _apply_once(self, index: int, kind: str, command: dict[str, Any]) -> None:
        user = self._sessions.get(command.pop("session"))
        key = command.pop("key")
        if user is None or (key is not None and (user, key) in self.keys):
            return
        if (
            self._apply_cart_command(index, user, key, kind, command)
            and key is not None
        ):
            self.keys[user, key] = "checkout" if kind == "begin_checkout" else kind

    def _apply_cart_command(
        self, index: int, user: str, key: str | None, kind: str, command: dict[str, Any]
    ) -> bool:
        """Apply a cart or checkout command. Return whether its idempotency key is now
        used.
        """
        cart = self.carts.get(user, CartModel())
        if command.get("unknown_item") and (
            kind == "add_to_cart" or command.get("quantity")
        ):
            return True
        if "text_error" in command:
            return True
        if cart.pending is not None:
            return False
        if kind == "begin_checkout":
            if command.get("cart_version") not in (None, cart.version):
                return True
            if "unpaid_max" in command and any(
                quantity + self.orders.unpaid_units(user, item) > command["unpaid_max"]
                for item, quantity in cart.lines.items()
            ):
                return False
            if cart.lines and self.group_id is None:
                return False
            if cart.lines:
                cart.pending = f"{self.group_id}-{index}"
                lines = [*cart.lines.items()]
                order = OrderModel(user, key, lines, command.get("contact"))
                order.texts = dict(cart.texts)
                self.orders.begin(cart.pending, order)
            return True
        item, quantity = command["item"], command.get("quantity", 0)
        present = cart.lines.get(item, 0)
        if kind == "add_to_cart":
            quantity += present
        if quantity != present:
            cart.version += 1
            cart.lines[item] = quantity
            texts = Counter(cart.texts.get(item))
            if text := command.get("text"):  # A repeated text becomes the newest.
                texts[text] = texts.pop(text, 0) + command["quantity"]
            cart.texts[item] = Counter([*texts.elements()][:quantity])
            if quantity == 0:
                del cart.lines[item]
            self.carts[user] = cart
        return True

    def _begin_staff_order(self, index: int, command: dict[str, Any]) -> None:
        user, key, entry = command["username"], command["key"], command["entry"]
        if "user" in command:
            if command["user"] not in self.accounts:
                return
            entry = {**entry, "account": command["user"]}
        if self.group_id is not None and (entry["by"], key) not in self.keys:
            lines = [(line["item"], line["quantity"]) for line in command["lines"]]
            order = OrderModel(user, key, lines, command.get("contact"), entry)
            if self.following.blocks_copy(order):
                return
            self.keys[entry["by"], key] = "create_order"
            for item, stored in command.get("texts", {}).items():
                units = {e["text"]: e["quantity"] for e in json.loads(stored)}
                order.texts[item] = Counter(units)
            order.is_reduced = "staff_discount" in command["choice"]
            if order.ships_with:
                may_begin = self.changes.may_add(command, self.outcome.result)
            elif "returned" in entry:
                may_begin = self._exchanges.may_begin(order)
            else:
                may_begin = not order.follows or self.orders.may_follow(order, command)
            if may_begin:
                name = f"{self.group_id}-{index}"
                self.orders.begin(name, order)
                self.following.link(index, name)

    def _finish_checkout(
        self, order: str, decision: dict[str, Any], payment_seconds: int = 0
    ) -> None:
        model = self.orders.known.get(order)
        if model is None or model.purchase is not None:
            return
        cart = CartModel() if model.entry else self.carts[model.user]
        cart.pending = None
        purchase = None
        if decision["type"] == "taken":
            purchase = Purchase.from_json(decision)
            awaited = [ln for ln in decision["lines"] if "preorder_date" in ln]
            model.promise({ln["item"]: ln["preorder_date"] for ln in awaited})
            model.holders = [f"preorder:{item}" for item in model.known_dates]
            labels = {ln["item"]: ln.get("choice_label") for ln in decision["lines"]}
            model.first_labels, model.labels = labels, dict(labels)
            model.first_texts = {item: {*each} for item, each in model.texts.items()}
            cart.lines.clear()
            cart.texts.clear()
            cart.version += 1
            breakdown = decision.get("breakdown", {})
            method = breakdown.get("payment_method") or {}
            model.method = method.get("id")
            model.pays_on_delivery = method.get("id") == "on_delivery"
            if "seller" in breakdown:
                model.has_saved_settings = True
                model.currency = breakdown.get("currency")
                payment_seconds = breakdown.get("payment_seconds", 0)
            if model.entry:
                self._owners.place(order)
            if payment_seconds and (model.ships_with or model.entry):
                payment_seconds = max(payment_seconds, DAY_SECONDS)
        self.orders.finish(
            order,
            purchase,
            self.time + payment_seconds if payment_seconds else None,
            self.date,
        )

    def _apply_order_command(
        self, index: int, kind: str, command: dict[str, Any]
    ) -> None:
        """Apply an order command, checking its idempotency key if it needs one."""
        session, key, staff = command["session"], command["key"], command.get("by")
        by = staff or self._sessions.get(session)
        keyed = kind not in ("cancel_order", "confirm_payment")
        if by is None or (keyed and (by, key) in self.keys):
            return
        if self.following.blocks(kind, command):
            return
        if self._exchanges.blocks(kind, command):
            return
        order = self.orders.known.get(command["order"])
        before = order and Snapshot.of(order)
        is_refused = isinstance(self.outcome.result, CommandRejected)
        if "exchange" in command and not is_refused:
            self._exchanges.refund(index, command)
        if kind == "ship_order":
            self.orders.ship(command, self.date, is_refused=is_refused)
        decided = self._change_order(kind, by, command, is_staff=staff is not None)
        if before:
            self.following.pass_on(index, kind, command, before)
        if decided and key is not None:
            self.keys[by, key] = kind

    def _change_order(
        self, kind: str, by: str, command: dict[str, Any], *, is_staff: bool
    ) -> bool:
        """Apply an order command. Return False if it must be retried later."""
        name, cursor = command["order"], self.outcome.cursor
        order = self.orders.known.get(name)
        was_placed = order is not None and order.status == "placed"
        decided = self.orders.apply(kind, by, command, self.date, is_staff=is_staff)
        self.orders.accept_changes(name, kind, cursor)
        if order and was_placed and order.status == "cancelled":
            self._exchanges.limit_restock(name, cursor)
        return decided

    def _follow(self, command: dict[str, Any]) -> None:
        steps, name = self.following.steps, command["order"]
        step = steps.get(name)
        self.following.follow(self.date, **command)
        if step is not None and step.kind == "cancel" and name not in steps:
            cancellation = {"order": name, "restock": "restock" in step.values}
            self._change_order("cancel_order", step.by, cancellation, is_staff=True)


def _index_of(order: str) -> int:
    return int(order.rpartition("-")[2])
