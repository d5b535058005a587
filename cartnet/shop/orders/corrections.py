"""Corrects an order's contact details and personal texts, and adds notes and metadata.

The order event for a correction holds neither the old details nor the new ones, so no
copy remains in the events when the order's contact is erased. A correction does not
change existing invoices or credit notes.
"""

from collections.abc import Sequence
from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.base.limits import ORDER_CHANGES_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.carts.texts import (
    TOO_MUCH_TEXT,
    count_units,
    encode_texts,
    exceeds_limit,
)
from cartnet.shop.machines import preconditions
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders import contacts, events, owners
from cartnet.shop.orders.commands import (
    AnnotateOrder,
    CorrectedLine,
    CorrectOrder,
    NoteOrder,
)
from cartnet.shop.orders.expectations import list_expectations
from cartnet.shop.orders.fulfilment import APP_CHANGES_MAX, CANCELLED, CHANGED_TOO_OFTEN
from cartnet.shop.orders.results import NOTED
from cartnet.shop.orders.steps.commands import CopiedContact
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.sessions.users import GUEST_PREFIX

STAFF_NOTES_MAX: Final = 50
"""The most notes that staff can add to one order. Notes count towards the limit on an
order's changes, so this leaves room to pack, ship and refund the order.
"""

_ANNOTATIONS_MAX: Final = STAFF_NOTES_MAX - 10  # Programs leave some notes for people.
_META_BYTES_MAX: Final = 4096

OUTDATED_CONTACT: Final = CommandRejected(
    "unavailable", "This order's details have just been changed. Try again."
)
ANONYMISED: Final = stored_rejection(
    "conflict", "This order's customer has been deleted, so it cannot be corrected."
)
UNKNOWN_LINE: Final = stored_rejection(
    "not_found", "This order has no line with that item.", {"field": "lines"}
)
TOO_MANY_TEXTS: Final = stored_rejection(
    "conflict",
    "A line has fewer units than texts. Remove a text, or lower its quantity.",
    {"field": "lines", "reason": "too_many_texts"},
)
TEXT_SHIPPED: Final = stored_rejection(
    "conflict",
    "This order has been shipped, so its texts cannot be changed. Exchange the item.",
    {"reason": "shipped"},
)
NOTED_TOO_OFTEN: Final = stored_rejection(
    "too_large", f"An order can have at most {STAFF_NOTES_MAX} staff notes."
)
ANNOTATED_TOO_MUCH: Final = stored_rejection(
    "too_large",
    f"Apps can change an order's notes and metadata {_ANNOTATIONS_MAX} times, and store"
    f" {_META_BYTES_MAX} bytes of metadata.",
)


def correct(
    tables: Tables, now: int, order: OrderRow, command: CorrectOrder
) -> CommandRejected | None:
    """Replace an order's contact and texts, and remove its source if that is asked for.

    The order gets a new link if the email address is new, and may leave its account.
    """
    if order.username == GUEST_PREFIX:
        return ANONYMISED
    if contacts.digest(order.contact) != command.replaces:
        return OUTDATED_CONTACT
    with_contact = _correct_contact(order, command)
    if isinstance(with_contact, CommandRejected):
        return with_contact
    if command.removes_source:
        with_contact = replace(with_contact, source=None)
    corrected = _correct_texts(with_contact, command.lines)
    if isinstance(corrected, CommandRejected):
        return corrected
    if command.expected:
        expectations = list_expectations(command.expected, order, corrected)
        if rejection := preconditions.check(expectations):
            return rejection
    if corrected == order:
        return None
    # An objection to marketing or to keeping the source is always accepted, and is not
    # answered with a mail.
    is_objection = corrected == with_contact and _keeps_contact(order, command)
    if order.counted_changes >= ORDER_CHANGES_MAX and not is_objection:
        return CHANGED_TOO_OFTEN
    kind = "text_corrected" if with_contact == order else "corrected"
    if corrected.access_key != order.access_key:
        owners.record_new_access(tables, now, order)
    events.record(
        tables,
        now,
        owners.release_if_mistaken(tables, order, corrected),
        kind,
        command.by,
        unmailed=is_objection,
        source_removed=corrected == replace(order, source=None),
    )
    return None


def follow(
    tables: Tables, now: int, order: OrderRow, copied: CopiedContact, by: str | None
) -> None:
    """Give an order the details that were corrected in a linked order.

    The customer has had a mail about those, so only a new link needs another.
    """
    corrected = _correct_contact(order, copied)
    if isinstance(corrected, CommandRejected) or corrected == order:
        return
    keeps_link = corrected.access_key == order.access_key
    if not keeps_link:
        owners.record_new_access(tables, now, order)
    corrected = owners.release_if_mistaken(tables, order, corrected)
    events.record(
        tables, now, corrected, "corrected", by, unmailed=keeps_link, followed=True
    )


def _keeps_contact(order: OrderRow, command: CorrectOrder) -> bool:
    """Return whether the contact stays as it is, except for withdrawn consent."""
    old, new = map(contacts.decode_stored, (order.contact, command.contact))
    return new in (old, replace(old, marketing_consent=None))


def _correct_contact(
    order: OrderRow, command: CorrectOrder | CopiedContact
) -> OrderRow | CommandRejected:
    old, new = map(contacts.decode_stored, (order.contact, command.contact))
    if new == old:
        return order
    if old.postal_address is not None:
        for field in ("country", "region"):
            if getattr(new.postal_address, field) != getattr(old.postal_address, field):
                return stored_rejection(
                    "conflict",
                    "The country and the region decide shipping and tax, so they cannot"
                    " be changed. Cancel the order, and have it placed again.",
                    {"field": f"address.{field}"},
                )
    corrected = replace(order, contact=command.contact, found_by=command.found_by)
    if new.email != old.email:
        # The old link may have been mailed to a stranger.
        corrected = replace(corrected, access_key=command.access_key)
    return corrected


def _correct_texts(
    order: OrderRow, given: Sequence[CorrectedLine]
) -> OrderRow | CommandRejected:
    """Replace some lines' texts, without checking the items' ``text_field``."""
    lines = {line.item: line for line in order.lines}
    for each in given:
        if (line := lines.get(each.item)) is None:
            return UNKNOWN_LINE
        if count_units(each.texts) > line.quantity:
            return TOO_MANY_TEXTS
        lines[each.item] = replace(line, texts=encode_texts(each.texts, line.quantity))
    if tuple(lines.values()) == order.lines:
        return order
    if order.stage == "cancelled":
        return CANCELLED
    if order.has_left:
        return TEXT_SHIPPED
    if exceeds_limit([line.texts for line in lines.values()]):
        return TOO_MUCH_TEXT
    return replace(order, lines=tuple(lines.values()))


def add_note(
    tables: Tables, now: int, order: OrderRow, command: NoteOrder
) -> CommandRejected | None:
    """Add a staff-only note to an order's history."""
    history = events.history(tables, order)
    if sum([event.what == NOTED for event in history]) >= STAFF_NOTES_MAX:
        return NOTED_TOO_OFTEN
    if order.counted_changes >= ORDER_CHANGES_MAX:
        return CHANGED_TOO_OFTEN
    events.record(tables, now, order, NOTED, command.by, None, command.internal_note)
    return None


def annotate(
    tables: Tables, now: int, order: OrderRow, command: AnnotateOrder
) -> CommandRejected | None:
    """Add a note unless the order has it already, and update the order's metadata."""
    notes = [e.internal_note for e in events.history(tables, order) if e.what == NOTED]
    note = None if command.internal_note in notes else command.internal_note
    merged = msgspec.json.decode(order.meta or "{}") | dict(command.meta)
    kept = {key: value for key, value in merged.items() if value != "null"}
    encoded = msgspec.json.encode(kept)
    changed = replace(order, meta=encoded.decode() if kept else None)
    if changed == order and note is None:
        return None
    if order.username == GUEST_PREFIX:
        return ANONYMISED  # Nothing would erase these texts.
    if len(notes) >= _ANNOTATIONS_MAX or len(encoded) > _META_BYTES_MAX:
        return ANNOTATED_TOO_MUCH
    if order.counted_changes >= APP_CHANGES_MAX:
        return CHANGED_TOO_OFTEN
    events.record(tables, now, changed, NOTED, command.by, None, note)
    return None
