"""A reference model of the steps by which linked orders follow each other."""

import json
from hashlib import sha256
from typing import Any, Final, NamedTuple

from cartnet.base.limits import ADDITIONS_MAX
from cartnet.verification.price_model import Json
from cartnet.verification.simulator.checks.order_model import (
    OrderModel,
    ShardOrdersModel,
)

_POSTAL: Final = ("name", "address", "postal_address")
_GROUPS: Final = (
    _POSTAL,
    ("billing_address", "billing_label"),
    *[(name,) for name in ("vat_id", "email", "phone", "note")],
)


class StepModel(NamedTuple):
    """A change that an order has yet to take over.

    :ivar kind: ``contact``, ``tracking``, ``join``, ``list`` or ``cancel``.
    :ivar values: the fields to copy, the old and the new tracking number, or
        ``restock`` if a cancellation does so.
    """

    id: int
    kind: str
    source: str
    by: str
    values: tuple[str, ...] = ()


class Snapshot(NamedTuple):
    """The parts of an order that others follow, as they were before a command."""

    contact: Json
    tracking: str | None
    delivery: str | None

    @classmethod
    def of(cls, order: OrderModel) -> Snapshot:
        return cls(json.loads(order.contact or "{}"), order.tracking, order.delivery)


class FollowingModel:
    """Predicts the steps that commands store, and applies them.

    :ivar steps: the unfinished steps, by the id of their target.
    """

    def __init__(self, orders: ShardOrdersModel) -> None:
        self.steps: dict[str, StepModel] = {}
        self._orders = orders
        self._listed: dict[str, list[str]] = {}

    def blocks(self, kind: str, command: Json) -> bool:
        """Return whether a command for an order has to wait for a step."""
        name = command["order"]
        order = self._orders.known.get(name)
        if order is None or kind in ("confirm_payment", "move_payment"):
            return False
        if kind == "correct_order" or _replaces_tracking(Snapshot.of(order), command):
            return self._is_unsettled(name)
        return name in self.steps

    def blocks_copy(self, new: OrderModel) -> bool:
        """Return whether an addition, an exchange or a successor has to wait."""
        original = new.ships_with or new.follows
        if original not in self._orders.known:
            return False
        if self._is_unsettled(original):
            return True
        if "replaces" not in new.entry:
            return False
        names = [
            *self._replacement_chain(original),
            *self._additions_to_chain(original),
            *self._replacement_chain(self._orders.known[original].ships_with),
        ]
        return any(name in self.steps for name in names)

    def pass_on(self, index: int, kind: str, command: Json, before: Snapshot) -> None:
        """Store the steps that follow from a command, once it has been applied."""
        name, by = command["order"], command.get("by", "")
        after = Snapshot.of(self._orders.known[name])
        find = self._followers if kind == "correct_order" else self._relatives
        for target in find(name):
            other = self._orders.known[target]
            if kind == "correct_order":
                fields = _fields_to_copy(before.contact, after.contact, other)
                if fields:
                    self.steps[target] = StepModel(index, "contact", name, by, fields)
            elif _replaces_tracking(before, command) and after != before:
                numbers = before.tracking or "", command["tracking"]
                if (other.status, other.tracking) == ("placed", before.tracking):
                    self.steps[target] = StepModel(index, "tracking", name, by, numbers)

    def link(self, index: int, name: str) -> None:
        """Link an order that has just begun to its first order, or to its additions.

        A successor takes its original's place: it adopts the original's additions, or
        else becomes an addition to the original's first order.
        """
        known = self._orders.known
        new = known[name]
        if new.ships_with:
            self._list(new.ships_with, name)
        if "replaces" not in new.entry:
            return
        additions = self._listed[name] = self._additions_to_chain(new.follows)
        for addition in additions:
            self.steps[addition] = StepModel(index, "join", name, new.entry["by"])
        if additions:
            return
        candidates = self._replacement_chain(known[new.follows].ships_with)
        for first in filter(self._takes_addition, candidates):
            new.added_to = first
            self.steps[first] = StepModel(index, "list", name, new.entry["by"])

    def follow(
        self, date: int, order: str, step: int, copied: Json | None = None
    ) -> None:
        """Apply ``follow_order``."""
        stored, known = self.steps.get(order), self._orders.known
        if stored is None or stored.id != step:
            return
        target, source = known.get(order), known.get(stored.source)
        if target is None or source is None:
            del self.steps[order]
            return
        if stored.kind != "list" and (target.is_busy or source.purchase is None):
            return
        if stored.kind == "contact" and _is_outdated(target, stored, copied):
            return
        del self.steps[order]
        match stored.kind:
            case "contact" if copied and not (source.is_erased or target.is_erased):
                if json.loads(copied["contact"]) != Snapshot.of(target).contact:
                    target.contact = copied["contact"]
                    self._orders.record(order, date, "corrected", stored.by, None)
            case "tracking":
                old, new = stored.values
                if (target.status, target.tracking) == ("placed", old):
                    earlier = [each for each in target.parcels[:-1] if each != new]
                    target.parcels = [*earlier, new] if new else earlier
                    self._orders.record(order, date, "tracked", stored.by, None)
            case "join":
                target.added_to = stored.source
                self._orders.record(order, date, "adopted", stored.by, None)
            case "list":
                self._list(order, stored.source)

    def _list(self, first: str, name: str) -> None:
        self._listed[first] = [*self._existing(first), name]

    def _existing(self, first: str) -> list[str]:
        return [e for e in self._listed.get(first, ()) if e in self._orders.known]

    def _additions(self, first: str) -> list[str]:
        known = self._orders.known
        return [e for e in self._existing(first) if known[e].ships_with == first]

    def _uncancelled_additions(self, first: str) -> list[str]:
        known = self._orders.known
        return [e for e in self._additions(first) if known[e].status != "cancelled"]

    def _relatives(self, name: str) -> list[str]:
        first = self._orders.known[name].ships_with or name
        return [each for each in (first, *self._additions(first)) if each != name]

    def _followers(self, name: str) -> list[str]:
        found = [name, *self._relatives(name)]
        for original in found:  # The list grows meanwhile.
            found += [
                each
                for each, order in self._orders.known.items()
                if order.follows == original and "returned" in order.entry
            ]
        return found[1:]

    def _is_unsettled(self, name: str) -> bool:
        names = name, *self._followers(name), *self._existing(name)
        return any(each in self.steps for each in names)

    def _replacement_chain(self, name: str) -> list[str]:
        """Return the orders that replacements link to one, including that one."""
        known, oldest = self._orders.known, self._orders.find_oldest
        if not name:
            return []
        return [e for e, order in known.items() if oldest(order) is oldest(known[name])]

    def _additions_to_chain(self, name: str) -> list[str]:
        """Return the uncancelled additions to any order in a chain of replacements."""
        chain = self._replacement_chain(name)
        return [each for first in chain for each in self._uncancelled_additions(first)]

    def _takes_addition(self, name: str) -> bool:
        order = self._orders.known[name]
        is_open = order.status in ("unpaid", "placed") and not _has_left(order)
        has_room = len(self._uncancelled_additions(name)) < ADDITIONS_MAX
        return is_open and has_room and not order.ships_with


def _replaces_tracking(order: Snapshot, command: Json) -> bool:
    is_new = order.tracking and command.get("tracking") not in (None, order.tracking)
    stays = command.get("delivery") == (order.delivery or "open")
    return bool(is_new and stays and not command.get("another_parcel"))


def _has_left(order: OrderModel) -> bool:
    return order.delivery in ("shipped", "returned")


def _fields_to_copy(old: Json, new: Json, target: OrderModel) -> tuple[str, ...]:
    def comparable(contact: Json, group: tuple[str, ...]) -> list[Any]:
        if group == ("email",):
            return [contact.get("email", "").lower()]
        return [contact.get(name) for name in group]

    own = Snapshot.of(target).contact
    return tuple(
        field
        for group in _GROUPS
        if any(old.get(name) != new.get(name) for name in group)
        and comparable(own, group) == comparable(old, group)
        and not (group is _POSTAL and _has_left(target))
        for field in group
    )


def _is_outdated(target: OrderModel, step: StepModel, copied: Json | None) -> bool:
    fields = [f for f in step.values if not (f in _POSTAL and _has_left(target))]
    digest = sha256((target.contact or "").encode()).hexdigest()
    return copied is None or (copied["fields"], copied["replaces"]) != (fields, digest)
