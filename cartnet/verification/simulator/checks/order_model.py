"""A reference model of a shard's orders and their events."""

import json
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from hashlib import sha256
from typing import Any, Final, NamedTuple

from cartnet.base.limits import ORDER_CHANGES_MAX
from cartnet.shop.customers.email_rules import EMAIL_CHANGES_MAILED_MAX
from cartnet.shop.orders.corrections import STAFF_NOTES_MAX
from cartnet.shop.orders.erased_references import fingerprint, is_erased
from cartnet.shop.orders.fulfilment import APP_CHANGES_MAX

DEADLINE_COMMANDS: Final = (
    "extend_payment",
    "open_payment_session",
    "close_payment_session",
    "update_clearing",
)
REFUND_COMMANDS: Final = (
    "refund_order",
    "confirm_refund",
    "update_refund",
    "update_dispute",
    "update_shipping_hold",
)


class Purchase(NamedTuple):
    """The lines and amounts of an order, on which shard and inventory must agree.

    :ivar lines: the item, quantity and price of each line.
    """

    total: int
    lines: list[tuple[str, int, int]]
    number: int | None = None
    shipping: int | None = None
    tax: int | None = None

    @classmethod
    def from_json(cls, order: dict[str, Any]) -> Purchase:
        """Build a purchase from a stock allocation, or from an order in a response."""
        lines = [(ln["item"], ln["quantity"], ln["price"]) for ln in order["lines"]]
        terms = [order.get(name) for name in ("number", "shipping", "tax")]
        return cls(order["total"], lines, *terms)


@dataclass
class PaymentModel:
    """The payment of an order.

    :ivar event: the number of the event that recorded the payment.
    :ivar due: whether a refund is due.
    :ivar provider: ``stripe``, or None if the payment was confirmed by a call.
    :ivar moves_to: the id of the last successor to which it was promised.
    :ivar typed_by: the caller who gave its reference, if anyone did.
    :ivar is_duplicate: whether a successor had it before it was reported.
    :ivar fingerprint: the text that has replaced its reference, once that is erased.
    """

    reference: str
    amount: int
    event: int
    due: bool = False
    provider: str | None = None
    moves_to: str = ""
    typed_by: str | None = None
    is_duplicate: bool = False
    fingerprint: str | None = None


@dataclass
class OrderModel:
    """The expected state of one order.

    :ivar contact: the customer's details as JSON, if there are any.
    :ivar entry: the terms on which staff entered it; empty if a customer ordered it.
    :ivar purchase: the present lines and amounts; None while the order is pending.
    :ivar earlier_purchases: the lines and amounts before each of its swaps.
    :ivar pending_swap: the id of the swap for which its other changes wait.
    :ivar status: ``pending``, ``unpaid``, ``placed`` or ``cancelled``.
    :ivar parcels: the tracking number of each parcel, oldest first.
    :ivar held_until: the time, by the replicated clock, until which stock is held for
        payment; 0 if a restock is due; None if no stock is held.
    :ivar should_restock: whether the order's cancellation must put its items back into
        stock. It is False if a refund restocks them instead.
    :ivar has_saved_settings: whether the order was sold under settings that the owner
        had saved, instead of those in the configuration file.
    :ivar has_refunds: whether the shard stores refunds for the order.
    :ivar pays_on_delivery: whether the customer chose to pay on delivery.
    :ivar owner: the user to whom it has passed from ``user``, if any.
    :ivar is_assigned: whether a corrected email address can take it from that owner.
    :ivar method: the id of its payment method, if it has one.
    :ivar is_clearing: whether a payment that takes days is under way.
    :ivar holders: those who keep the order from being packed and shipped.
    :ivar is_reduced: whether staff gave it a discount without a code.
    :ivar refunded: the lines of all its refunds.
    :ivar texts: the units that get each personal text, by item.
    :ivar first_texts: the texts with which the order was placed, by item.
    :ivar first_labels: the choice labels with which it was placed, by item.
    :ivar labels: the present choice labels, by item.
    :ivar preorder_dates: the date that each pre-ordered item had when it was ordered.
    :ivar known_dates: for each pre-ordered item, the dates that need no announcement.
        Its own date comes first.
    :ivar mailed_delays: the items about whose delay the customer has had a mail.
    :ivar told_day: the shipping day that the customer was last given.
    :ivar flag: the kind of open withdrawal that the job last reported for it, if any.
    :ivar added_to: the id of its first order, if a replacement has linked the two.
    :ivar due_at: the end of its payment term on invoice, once that has started.
    """

    user: str
    key: str | None
    lines: list[tuple[str, int]]
    contact: str | None = None
    entry: dict[str, Any] = field(default_factory=dict)
    purchase: Purchase | None = None
    earlier_purchases: list[Purchase] = field(default_factory=list)
    pending_swap: int | None = None
    status: str = "pending"
    delivery: str | None = None
    parcels: list[str] = field(default_factory=list)
    held_until: int | None = None
    should_restock: bool = False
    payment: PaymentModel | None = None
    changes: int = 0
    staff_notes: int = 0
    own_corrections: int = 0
    has_saved_settings: bool = False
    has_refunds: bool = False
    pays_on_delivery: bool = False
    method: str | None = None
    owner: str | None = None
    former_owners: set[str] = field(default_factory=set)
    is_assigned: bool = False
    is_clearing: bool = False
    holders: list[str] = field(default_factory=list)
    is_erased: bool = False
    is_reduced: bool = False
    currency: str | None = None
    refunded: list[dict[str, Any]] = field(default_factory=list)
    texts: dict[str, Counter[str]] = field(default_factory=dict)
    first_texts: dict[str, set[str]] = field(default_factory=dict)
    first_labels: dict[str, str | None] = field(default_factory=dict)
    labels: dict[str, str | None] = field(default_factory=dict)
    preorder_dates: dict[str, str] = field(default_factory=dict)
    known_dates: dict[str, list[str]] = field(default_factory=dict)
    mailed_delays: set[str] = field(default_factory=set)
    told_day: str | None = None
    flag: str | None = None
    added_to: str = ""
    due_at: int | None = None

    def unrefunded_units(self, item: str) -> int:
        gone: int = sum(ln["quantity"] for ln in self.refunded if ln["item"] == item)
        return dict(self.lines)[item] - gone

    def promise(self, dates: dict[str, str]) -> None:
        """Tell the customer the dates of all pre-ordered items."""
        self.preorder_dates = dates
        self.known_dates = {item: [date] for item, date in dates.items()}
        self.told_day = max(dates.values(), default=None)

    @property
    def invoice_days(self) -> int | None:
        """Its payment term, if it is placed on invoice. A free order has none."""
        has_total = self.purchase is not None and self.purchase.total > 0
        return self.entry.get("invoice_days") if has_total else None

    def start_term(self, date: int) -> None:
        """Set the due date of an order that is owed on invoice, unless it has one."""
        if self.invoice_days and self.status == "placed" and self.payment is None:
            self.due_at = self.due_at or date + self.invoice_days * 24 * 3600

    def purchase_after(self, swaps: int) -> Purchase | None:
        """Return its lines and amounts after so many swaps, if it has had them."""
        purchases = [*self.earlier_purchases, self.purchase]
        return purchases[swaps] if swaps < len(purchases) else None

    @property
    def is_busy(self) -> bool:
        """True while changes to the order must wait for its checkout or a swap."""
        return self.purchase is None or self.pending_swap is not None

    @property
    def present_owner(self) -> str:
        return self.owner or self.user

    @property
    def has_email(self) -> bool:
        return bool(json.loads(self.contact or "{}").get("email"))

    @property
    def ships_with(self) -> str:
        """The id of the order to which it is an addition; else empty."""
        original = self.entry["copied_from"] if self.entry.get("ships_with") else ""
        return self.added_to or original

    @property
    def follows(self) -> str:
        """The id of the order that it replaces or exchanges units of; else empty."""
        is_follow_up = "replaces" in self.entry or "returned" in self.entry
        return self.entry["copied_from"] if is_follow_up else ""

    @property
    def request(self) -> tuple[str, str | None]:
        """The caller who created it, and that call's idempotency key."""
        return self.entry.get("by", self.user), self.key

    @property
    def tracking(self) -> str | None:
        return self.parcels[-1] if self.parcels else None

    @property
    def counts_as_unpaid(self) -> bool:
        """Whether its units count towards the customer's limit on unpaid units."""
        if self.status == "placed" and self.pays_on_delivery:
            return self.payment is None and self.delivery in (None, "packed")
        return self.status == "unpaid"


class OrderEventModel(NamedTuple):
    """One order event, with the order's state after it.

    :ivar swaps: the number of the order's swaps up to this event.
    """

    order: str
    at: int
    what: str
    by: str | None
    note: str | None
    status: str
    delivery: str | None
    tracking: str | None
    swaps: int


class Shipment(NamedTuple):
    """One ``ship_order`` command, and its outcome in the production state machine.

    :ivar holds: the reasons for which it had to be refused.
    :ivar may_be_refused: whether there may be a reason that the model does not predict.
    """

    order: str
    holds: list[str]
    may_be_refused: bool
    is_refused: bool


@dataclass
class ShardOrdersModel:
    """All orders and order events of one shard.

    :ivar known: the orders that were not rejected, by id, oldest first.
    :ivar begun: all orders, including the rejected ones.
    :ivar events: the events, oldest first, numbered from 1.
    :ivar shipments: the attempts to ship an order, oldest first.
    """

    known: dict[str, OrderModel] = field(default_factory=dict)
    begun: dict[str, OrderModel] = field(default_factory=dict)
    events: list[OrderEventModel] = field(default_factory=list)
    shipments: list[Shipment] = field(default_factory=list)

    def begin(self, name: str, order: OrderModel) -> None:
        self.known[name] = self.begun[name] = order
        if "replaces" in order.entry and (payment := self.known[order.follows].payment):
            payment.moves_to = name

    def may_follow(self, new: OrderModel, command: dict[str, Any]) -> bool:
        """Return whether the original's state allows a successor or an exchange."""
        old = self.known[new.follows]
        if "returned" in new.entry:
            gone, left = [*old.refunded], Counter(dict(old.lines))
            for each in (*self.known.values(), new):
                if each.follows == new.follows and each.status != "cancelled":
                    gone += each.entry.get("returned", ())
            for line in gone:
                left[line["item"]] -= line["quantity"]
            fits = all(left[line["item"]] >= 0 for line in new.entry["returned"])
            return fits and old.delivery == "shipped"
        if "returned" in old.entry or self._has_live_relative(old):
            return False
        return (payment := old.payment) is None or (
            payment.due
            and not (payment.provider or old.has_refunds)
            and payment.moves_to not in self.known
            and old.currency in (None, command.get("currency"))
            and "paid_by" in new.entry
            and command["expected_total"] == payment.amount
        )

    def _has_live_relative(self, order: OrderModel) -> bool:
        """Return whether it, or an order linked by replacements, is uncancelled."""
        live = [each for each in self.known.values() if each.status != "cancelled"]
        return any(self.find_oldest(each) is self.find_oldest(order) for each in live)

    def find_oldest(self, order: OrderModel) -> OrderModel:
        """Return the order with which a chain of replacements began."""
        is_successor = "replaces" in order.entry
        return self.find_oldest(self.known[order.follows]) if is_successor else order

    def _promise_duplicate(self, order: OrderModel, late: PaymentModel) -> None:
        """Promise a late payment to the newest successor that already has it."""
        for name, each in self.known.items():
            paid = each.payment
            if (
                "replaces" in each.entry
                and self.find_oldest(each) is self.find_oldest(order)
                and paid is not None
                and not (paid.provider or paid.is_duplicate or paid.fingerprint)
                and (paid.reference, paid.amount) == (late.reference, late.amount)
                and paid.typed_by not in (None, late.typed_by)
                and order.currency in (None, each.currency)
            ):
                late.moves_to, late.is_duplicate = name, True

    def unpaid_units(self, user: str, item: str) -> int:
        return sum(
            dict(order.lines).get(item, 0)
            for order in self.known.values()
            if order.present_owner == user
            and order.counts_as_unpaid
            and not order.entry
        )

    def finish(
        self,
        name: str,
        purchase: Purchase | None,
        ends_at: int | None,
        date: int,
    ) -> None:
        """End a pending order's checkout. Drop the order if no stock was allocated.

        :param ends_at: the payment deadline, or None if no payment is required.
        """
        order = self.known[name]
        if purchase is None:
            del self.known[name]
            return
        order.purchase, paid_by = purchase, order.entry.get("paid_by")
        if order.entry.get("handed_over"):
            order.delivery = "shipped"
        if paid_by or (order.entry and not purchase.total):
            ends_at = None
        if paid_by and purchase.total:
            reference, event = order.entry.get("reference"), len(self.events) + 1
            order.payment = PaymentModel(reference or paid_by, purchase.total, event)
            if reference not in (None, paid_by):
                order.payment.typed_by = order.entry["by"]
        order.status = "placed" if ends_at is None else "unpaid"
        order.held_until = ends_at
        self.record(name, date, order.status, None, None)

    def apply(
        self,
        kind: str,
        by: str | None,
        command: dict[str, Any],
        date: int,
        *,
        is_staff: bool,
    ) -> bool:
        """Apply a command to an order. Return False if it must be retried later.

        :param by: the staff member or customer who sent the command.
        """
        order = self.known.get(command["order"])
        if order is None or not (is_staff or order.present_owner == by):
            return True
        # A payment does not wait for a swap, or the order could expire although paid.
        if order.purchase is None or (order.is_busy and kind != "confirm_payment"):
            return False
        if kind == "correct_order" and order.is_erased:
            return True
        if kind == "correct_order" and command["replaces"] != _digest(order):
            return False
        handlers: dict[str, Callable[..., None]] = {
            "mark_order": self._mark,
            "hold_order": self._hold,
            "release_order": self._release,
            "correct_order": self._correct,
            "note_order": self._add_note,
            "cancel_order": self._cancel_if_allowed,
            "confirm_payment": self._pay,
            "confirm_refund": self._refund,
            "move_payment": self._move_payment,
        }
        if kind == "issue_invoice":
            order.start_term(date)
        elif kind in handlers:
            handlers[kind](order, by, command, date, is_staff)
        return True

    def accept_changes(self, name: str, kind: str, cursor: Any) -> None:
        """Copy from the production tables the effects that this model does not predict.

        These are an order's refunds with their events, and changes to its deadline. The
        order's status, delivery and payment remain as the model predicts them.
        """
        order = self.known.get(name)
        if order is None or not order.has_saved_settings:
            return
        index = (int(name.rpartition("-")[2]),)
        sql = "SELECT credit FROM refunds WHERE order_index = ?"
        refunds = [json.loads(credit) for (credit,) in cursor.execute(sql, index)]
        order.has_refunds = bool(refunds)
        order.refunded = [line for each in refunds for line in each.get("lines", ())]
        for item, _ in order.lines if kind == "refund_order" else ():
            if not order.unrefunded_units(item) and f"preorder:{item}" in order.holders:
                order.holders.remove(f"preorder:{item}")
        if order.has_refunds and order.payment is not None:
            due = "SELECT due FROM payments WHERE log_index = ?"
            order.payment.due = cursor.execute(due, index).fetchone() == (1,)
        if kind in DEADLINE_COMMANDS and order.status == "unpaid":
            hold = "SELECT ends_at FROM holds WHERE log_index = ?"
            (order.held_until,) = cursor.execute(hold, index).fetchone()
        if kind in (*DEADLINE_COMMANDS, *REFUND_COMMANDS):
            events = "SELECT at, what, by, note FROM order_events WHERE number > ?"
            for event in cursor.execute(events, (len(self.events),)).fetchall():
                self.record(name, *event)

    def ship(self, command: dict[str, Any], date: int, *, is_refused: bool) -> None:
        """Follow the outcome of ``ship_order``, and note whether it was justified."""
        name, by, tracking = command["order"], command["by"], command.get("tracking")
        order = self.known.get(name)
        if order is None or order.is_busy:
            return
        may_be_refused = (
            order.has_refunds
            or "returned" in order.entry  # An exchange may be unsettled.
            or bool(order.payment and order.payment.provider)  # It may be disputed.
            or bool(tracking and order.delivery == "shipped")  # Staff may remove one.
            # A packer reaches neither old shipments nor orders that were handed over.
            or bool(command.get("as_packer") and order.delivery == "shipped")
            or order.changes >= APP_CHANGES_MAX
        )
        holds = [] if order.delivery == "shipped" else self._find_holds(order, by)
        self.shipments.append(Shipment(name, holds, may_be_refused, is_refused))
        if is_refused:
            return
        is_new = tracking is not None and tracking not in order.parcels
        if is_new:
            order.parcels = [*order.parcels, command["tracking"]]
        if command.get("complete", True) and order.delivery != "shipped":
            order.delivery, order.holders = "shipped", []
            self.record(name, date, "shipped", by, None)
        elif is_new:
            self.record(name, date, "tracked", by, None)

    def _find_holds(self, order: OrderModel, by: str) -> list[str]:
        """Return the kinds of hold that certainly keep a caller from shipping."""
        has_units = any(order.unrefunded_units(item) for item, _ in order.lines)
        kinds = {
            "unpaid": order.status == "unpaid",
            "cancelled": order.status == "cancelled",
            "returned": order.delivery == "returned",
            "holder": any(each != by for each in order.holders),
            "refunded": not has_units,
            "withdrawal": self._is_withdrawn(order),
        }
        return [kind for kind, applies in kinds.items() if applies]

    def _is_withdrawn(self, order: OrderModel) -> bool:
        """Return whether an order, or one that it follows, has a ``manual`` flag."""
        if order.flag == "manual":
            return True
        return bool(order.follows) and self._is_withdrawn(self.known[order.follows])

    def sync_holds(self, name: str, flag: str | None, cursor: Any) -> None:
        """Set an order's flag, and copy the event of a hold that has begun or ended."""
        order = self.known.get(name)
        if order is None or order.purchase is None:
            return
        order.flag = flag
        sql = "SELECT at, what, note FROM order_events WHERE number = ?"
        for at, what, note in cursor.execute(sql, (len(self.events) + 1,)).fetchall():
            self.record(name, at, what, None, note)

    def expire(self, name: str, time: int, date: int) -> None:
        """Cancel an unpaid order if ``time`` has reached its payment deadline."""
        order = self.known.get(name)
        if order is None or order.status != "unpaid" or order.is_busy:
            return
        assert order.held_until is not None, "an unpaid order must have a stock hold"
        if time >= order.held_until:
            self._cancel(name, order, date, None, "not paid in time", restock=True)

    def announce_delay(
        self,
        date: int,
        order: str,
        item: str,
        preorder_date: str,
        staff: str,
        note: str | None = None,
        ships_on: str | None = None,
        agree_by: str | None = None,
        unmailed: bool = False,
    ) -> None:
        """Record one event for each date that a waiting customer does not know."""
        model = self.known[order]
        is_waiting = f"preorder:{item}" in model.holders
        may_record = is_waiting and model.has_email and model.changes < APP_CHANGES_MAX
        is_mailed = not unmailed and ships_on != model.told_day
        has_new_day = is_mailed and ships_on is not None
        if may_record and (has_new_day or preorder_date not in model.known_dates[item]):
            if is_mailed:
                model.told_day = ships_on or preorder_date
                model.mailed_delays.add(item)
            for name, (own, *others) in model.known_dates.items():
                earlier = [each for each in others if each < preorder_date]
                kept = [] if name == item else [own, *earlier]
                model.known_dates[name] = [*kept, preorder_date]
            self.record(order, date, "delayed", staff, note)

    def remove_consent(
        self, date: int, order: str, replaces: str, by: str | None = None
    ) -> None:
        """Remove an order's marketing consent, unless its contact has changed since."""
        model = self.known.get(order)
        if model is None or model.is_erased or _digest(model) != replaces:
            return
        contact = json.loads(model.contact or "{}")
        if contact.pop("marketing_consent", None) is not None:
            model.contact = json.dumps(
                contact, ensure_ascii=False, separators=(",", ":")
            )
            self.record(order, date, "corrected", by, None)

    def change_email(self, date: int, command: dict[str, Any]) -> None:
        """Give an order its account's new email address.

        An order is skipped if it is busy, has reached its limit of changes, or has been
        corrected since the command was built.
        """
        model = self.known.get(command["order"])
        if model is None or model.is_erased or model.present_owner != command["user"]:
            return
        is_own = "by" not in command
        is_excessive = is_own and model.own_corrections >= EMAIL_CHANGES_MAILED_MAX
        limit = APP_CHANGES_MAX if is_excessive else ORDER_CHANGES_MAX
        is_free = not model.is_busy and model.changes < limit
        if is_free and _digest(model) == command["replaces"]:
            model.contact = command["contact"]
            model.own_corrections += is_own
            by = command.get("by", model.present_owner)
            self.record(command["order"], date, "corrected", by, None)

    def finish_restock(self, name: str) -> None:
        """Clear a cancelled order's stock hold, once its items are back in stock."""
        order = self.known.get(name)
        if order is not None and order.status == "cancelled":
            order.held_until = None

    # --- Commands from staff and customers -------------------------------------------

    def _mark(
        self, order: OrderModel, by: str, command: dict[str, Any], date: int, _: bool
    ) -> None:
        if order.status != "placed":
            return
        delivery = None if command["delivery"] == "open" else command["delivery"]
        if order.holders and delivery not in (None, order.delivery):
            return
        parcels, note = _parcels_after(order.parcels, command), command.get("note")
        same = (delivery, parcels) == (order.delivery, order.parcels)
        if (same and note is None) or order.changes >= ORDER_CHANGES_MAX:
            return
        order.delivery, order.parcels = delivery, parcels
        self.record(command["order"], date, command["delivery"], by, note)

    def _hold(
        self, order: OrderModel, by: str, command: dict[str, Any], date: int, _: bool
    ) -> None:
        is_open = order.status != "cancelled" and order.delivery in (None, "packed")
        if is_open and by not in order.holders and order.changes < APP_CHANGES_MAX:
            order.holders.append(by)
            self.record(command["order"], date, "held", by, None)

    def _release(
        self, order: OrderModel, by: str, command: dict[str, Any], date: int, _: bool
    ) -> None:
        ended = [each for each in order.holders if command.get("holder", each) == each]
        if "holder" not in command:
            ended = [each for each in ended if not each.startswith("preorder:")]
        if ended:
            order.holders = [each for each in order.holders if each not in ended]
            note = None if ended == [by] else ", ".join(ended)
            self.record(command["order"], date, "released", by, note)

    def _correct(
        self, order: OrderModel, by: str, command: dict[str, Any], date: int, _: bool
    ) -> None:
        old, new = json.loads(order.contact or "{}"), json.loads(command["contact"])
        is_moved = "postal_address" in old and _place(new) != _place(old)
        texts = _corrected_texts(order, command.get("lines", ()))
        kept = {name: old[name] for name in old if name != "marketing_consent"}
        is_objection = new == kept != old and not texts
        is_full = order.changes >= ORDER_CHANGES_MAX and not is_objection
        if texts is None or is_moved or is_full:
            return
        if new != old:
            order.contact = command["contact"]
        if new != old or texts:
            order.texts = {**order.texts, **texts}
            kind = "corrected" if new != old else "text_corrected"
            self.record(command["order"], date, kind, by, None)

    def erase_messages(self, order: str) -> None:
        """Remove the notes that people wrote in an order's events."""
        references = ("paid", "settled", "refund_moved", "released", "dispute_")
        for at, event in enumerate(self.events):
            is_message = event.by is not None and not event.what.startswith(references)
            if event.order == order and is_message:
                self.events[at] = event._replace(note=None)

    def erase_reference(self, name: str) -> None:
        """Replace an order's payment reference, unless a provider has chosen it."""
        order = self.known[name]
        paid = order.payment
        if (
            paid is None
            or paid.provider
            or paid.reference == order.entry.get("paid_by")
        ):
            return
        event = self.events[paid.event - 1]
        is_outside = order.method == "outside" if order.method else event.what == "paid"
        if not is_outside and not is_erased(paid.reference):
            paid.fingerprint = fingerprint(name, paid.reference)
            note = event.note and paid.fingerprint
            self.events[paid.event - 1] = event._replace(note=note)

    def _add_note(
        self, order: OrderModel, by: str, command: dict[str, Any], date: int, _: bool
    ) -> None:
        if order.staff_notes < STAFF_NOTES_MAX and order.changes < ORDER_CHANGES_MAX:
            order.staff_notes += 1
            self.record(command["order"], date, "noted", by, None)

    def _cancel_if_allowed(
        self,
        order: OrderModel,
        by: str,
        command: dict[str, Any],
        date: int,
        is_staff: bool,
    ) -> None:
        if (order.is_clearing or order.entry) and not is_staff:
            return
        if order.delivery == "shipped" and "unreturned" in command.get("unless", ()):
            return
        if order.status == "unpaid" or (is_staff and order.status == "placed"):
            restock = command.get("restock", True) or not is_staff
            if order.has_refunds or (order.payment and order.payment.provider):
                # The refund of the remaining amount restocks the items instead.
                restock = False
            reason = command.get("reason")
            self._cancel(command["order"], order, date, by, reason, restock=restock)

    def _cancel(
        self,
        name: str,
        order: OrderModel,
        date: int,
        by: str | None,
        reason: str | None,
        *,
        restock: bool,
    ) -> None:
        order.status, order.holders = "cancelled", []
        order.held_until = 0 if restock else None
        order.should_restock = restock
        if order.delivery == "shipped":
            order.delivery = "returned"
        if order.payment is not None:
            order.payment.due = True
        self.record(name, date, "cancelled", by, reason)

    def _pay(
        self, order: OrderModel, by: str, command: dict[str, Any], date: int, _: bool
    ) -> None:
        assert order.purchase is not None
        reference, amount = command["reference"], command["amount"]
        if amount != order.purchase.total or order.payment is not None:
            return
        is_doubtful = by == "operator" and not command.get("another_payment")
        is_late = order.status == "cancelled"
        if is_late and is_doubtful and self._has_live_relative(order):
            return
        # The event is called "settled" if the order was placed before it was paid.
        kind = "settled" if order.status == "placed" else "paid"
        if order.status == "unpaid":
            order.status, order.held_until = "placed", None
        self.record(command["order"], date, kind, by, reference)
        provider = command.get("provider")
        paid = PaymentModel(
            reference, amount, len(self.events), is_late, provider, typed_by=by
        )
        is_own = provider or order.has_refunds or command.get("another_payment")
        if is_late and not is_own:
            self._promise_duplicate(order, paid)
        order.payment = paid

    def _refund(
        self, order: OrderModel, by: str, command: dict[str, Any], date: int, _: bool
    ) -> None:
        if order.payment is not None and order.payment.moves_to in self.known:
            return
        is_whole = command.get("refund") in (None, "cancellation")
        if is_whole and order.payment is not None and order.payment.due:
            order.payment.due = False
            self.record(command["order"], date, "refunded", by, command.get("note"))

    def _move_payment(
        self, order: OrderModel, by: str, command: dict[str, Any], date: int, _: bool
    ) -> None:
        payment = order.payment
        successor = self.known.get(payment.moves_to) if payment else None
        if successor and command["to"] != getattr(successor.purchase, "number", None):
            return
        if payment and payment.due and not (payment.provider or order.has_refunds):
            payment.due = False
            self.record(command["order"], date, "refund_moved", by, str(command["to"]))

    def record(
        self, name: str, date: int, kind: str, by: str | None, note: str | None
    ) -> None:
        """Record an event, with the order's present state."""
        order = self.known[name]
        if kind in ("clearing", "payment_failed"):
            order.is_clearing = kind == "clearing"
        if order.delivery in ("shipped", "returned"):
            order.start_term(date)
        order.changes += kind not in ("placed", "unpaid")
        self.events.append(
            OrderEventModel(
                name,
                date,
                kind,
                by,
                note,
                order.status,
                order.delivery,
                order.tracking,
                len(order.earlier_purchases),
            )
        )


def _digest(order: OrderModel) -> str:
    """Return the hash by which a command names the contact that it replaces."""
    return sha256((order.contact or "").encode()).hexdigest()


def _parcels_after(parcels: list[str], command: dict[str, Any]) -> list[str]:
    """Return an order's tracking numbers after ``mark_order``."""
    tracking = command.get("tracking")
    if tracking is None:
        return parcels
    if command.get("another_parcel"):
        return parcels if tracking in parcels else [*parcels, tracking]
    earlier = [each for each in parcels[:-1] if each != tracking]
    return [*earlier, tracking] if tracking else earlier


def _corrected_texts(
    order: OrderModel, lines: list[dict[str, Any]]
) -> dict[str, Counter[str]] | None:
    """Return the texts that a correction changes, by item, or None if it is refused."""
    changed = {}
    for line in lines:
        units = Counter({each["text"]: each["quantity"] for each in line["texts"]})
        if units.total() > dict(order.lines).get(line["item"], -1):
            return None
        if units != order.texts.get(line["item"], Counter()):
            changed[line["item"]] = units
    is_open = order.status != "cancelled" and order.delivery in (None, "packed")
    return changed if is_open or not changed else None


def _place(contact: dict[str, Any]) -> tuple[str, str | None]:
    address = contact["postal_address"]
    return address["country"], address.get("region")
