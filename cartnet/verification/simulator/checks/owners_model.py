"""A reference model of the owners of a shard's orders."""

import json
from hashlib import sha256
from typing import Any

from cartnet.verification.simulator.checks.order_model import (
    OrderModel,
    ShardOrdersModel,
)


class OwnersModel:
    """Predicts to whom an order passes when it is placed, joins or is corrected.

    :ivar emails: the email address of each account that has one.
    """

    def __init__(self, orders: ShardOrdersModel) -> None:
        self.emails: dict[str, str] = {}
        self._orders = orders

    def place(self, name: str) -> None:
        """Give an order that staff entered to its account, or its original's owner."""
        order = self._orders.known[name]
        original = self._orders.known.get(order.entry.get("copied_from", ""))
        if "account" in order.entry:
            self._transfer(name, order.entry["account"], is_assigned=True)
        elif original is None or original.purchase is None or original.is_erased:
            return
        elif order.follows or order.entry.get("ships_with"):
            owner = original.present_owner
            known = "", email_of(original), self.emails.get(owner, "").lower()
            if email_of(order) in known:
                self._transfer(name, owner, is_assigned=original.is_assigned)
        elif email_of(order) and email_of(order) == email_of(original):
            self._transfer(name, original.present_owner, is_assigned=True)

    def join(self, guest: str, owner: str, email: str) -> None:
        """Move a guest's orders to an account, if their email addresses match."""
        for name, order in self._orders.known.items():
            is_movable = order.purchase is not None and not order.is_erased
            is_guests = is_movable and order.present_owner == guest
            if is_guests and self._is_for(order, owner, email):
                self._transfer(name, owner, is_assigned=order.is_assigned)

    def keep(self, name: str, owner: str) -> None:
        """Apply an accepted ``keep_order`` of release 0.14.0, which gave all rights."""
        known = self._orders.known
        email, taken = email_of(known[name]), [name]
        if not _is_free_for(known[name], owner):
            return
        holder = known[name].present_owner
        is_typed = any(
            (event.order, event.what, event.by) == (name, "corrected", holder)
            for event in self._orders.events
        )
        for parent in taken:  # The list grows meanwhile.
            taken += [
                each
                for each, order in known.items()
                if parent in _parents(order) and each not in taken
                if _is_free_for(order, owner) and email and email_of(order) == email
                if order.present_owner == holder or not is_typed
            ]
        for each in taken:
            if known[each].present_owner != owner:
                self._transfer(each, owner, is_assigned=True)

    def settle(self, name: str, owner: str, email: str | None) -> None:
        """Leave an order from :meth:`keep` with its account, or else release it."""
        order = self._orders.known[name]
        if order.present_owner != owner or not order.is_assigned:
            return
        if self._is_for(order, owner, email or ""):
            order.is_assigned = False
        else:
            self._release(name)

    def _is_for(self, order: OrderModel, owner: str, email: str) -> bool:
        if email_of(order):
            return email_of(order) == email.lower()
        is_linked = bool(order.follows or order.entry.get("ships_with"))
        known = self._orders.known
        return is_linked and known[order.entry["copied_from"]].present_owner == owner

    def _release(self, name: str) -> None:
        guest = "~" + sha256(f"released {name}".encode()).hexdigest()[:32]
        self._transfer(name, guest, is_assigned=False)

    def correct(self, name: str, old_email: str) -> None:
        """Release an assigned order that staff have addressed to somebody else."""
        order = self._orders.known[name]
        harmless = "", old_email, self.emails.get(order.present_owner, "").lower()
        if order.is_assigned and email_of(order) not in harmless:
            self._release(name)

    def _transfer(self, name: str, owner: str, *, is_assigned: bool) -> None:
        order, events = self._orders.known[name], self._orders.events
        for at, event in enumerate(events):
            if (event.order, event.by) == (name, order.present_owner):
                events[at] = event._replace(by=owner)
        order.former_owners.add(order.present_owner)
        order.owner, order.is_assigned = owner, is_assigned


def email_of(order: OrderModel) -> str:
    """Return an order's email address in lower case, or an empty string."""
    contact: dict[str, Any] = json.loads(order.contact or "{}")
    return str(contact.get("email") or "").lower()


def _is_free_for(order: OrderModel, owner: str) -> bool:
    holder = order.present_owner
    is_guests = holder.startswith("~") and not holder.startswith("~~")
    is_takeable = order.purchase is not None and not order.is_erased
    return is_takeable and (is_guests or holder == owner)


def _parents(order: OrderModel) -> list[str]:
    """Return the ids of the orders that take this one with them when they are kept."""
    parents = [order.entry["copied_from"]] if order.follows or order.ships_with else []
    return parents if order.status == "cancelled" else [*parents, order.ships_with]
