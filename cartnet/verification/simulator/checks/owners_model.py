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
        """Give an account a guest's orders that have its address, oldest first."""
        known = self._orders.known
        for name, order in known.items():
            if (
                order.present_owner != guest
                or order.purchase is None
                or order.is_erased
            ):
                continue
            is_linked = order.follows or order.entry.get("ships_with")
            if email_of(order):
                joins = email_of(order) == email.lower()
            else:
                joins = bool(is_linked) and (
                    known[order.entry["copied_from"]].present_owner == owner
                )
            if joins:
                self._transfer(name, owner, is_assigned=order.is_assigned)

    def correct(self, name: str, old_email: str) -> None:
        """Release an assigned order that staff have addressed to somebody else."""
        order = self._orders.known[name]
        harmless = "", old_email, self.emails.get(order.present_owner, "").lower()
        if order.is_assigned and email_of(order) not in harmless:
            guest = "~" + sha256(f"released {name}".encode()).hexdigest()[:32]
            self._transfer(name, guest, is_assigned=False)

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
