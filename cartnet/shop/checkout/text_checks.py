"""Checks an order's personal texts and choices, without logging them in the inventory.

The inventory's log cannot be erased, so it never holds what a customer has typed. A
shard sends only hashes of the texts. The inventory's leader compares them with each
item's ``choices``, and logs the outcome together with a digest of that list. If the
list has changed by the time the entry is applied, the shard has to ask again.
"""

from collections.abc import Mapping, Sequence
from typing import Final

import msgspec

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.carts.texts import TextLimits, Texts, find_problem, hash_texts
from cartnet.shop.catalogue import view
from cartnet.shop.catalogue.details import CHOICES_MAX
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.checkout.commands import AllocateStock, ChoiceCheck, RequestedLine
from cartnet.shop.pricing.declines import Declined

CHOICES_CHANGED: Final = CommandRejected(
    "unavailable", "The choices of an item have just changed. Try again."
)


class _Field(TextLimits, frozen=True):
    label: str = ""


_decode_field = msgspec.json.Decoder(_Field).decode


def _hash(*values: str) -> str:
    return hash_texts(values)[:32]


def hash_line(texts: Texts) -> str:
    """Return the hashes of a line's texts, separated by spaces."""
    # The texts differ, so one more than a list can hold proves that some are unlisted.
    return " ".join([_hash(each.text) for each in texts[: CHOICES_MAX + 1]])


def look_up(
    tables: Tables, lines: Sequence[RequestedLine], text_hashes: Sequence[str]
) -> dict[str, ChoiceCheck]:
    """Compare the texts of the lines whose items have choices with those choices.

    :param text_hashes: The result of :func:`hash_line` for each line.
    """
    pairs = zip(lines, text_hashes, strict=False)
    given = {line.item: set(hashes.split()) for line, hashes in pairs if hashes}
    checks = {}
    for item in view.get_many(tables, list(given)):
        if item.text_field and (choices := _decode_field(item.text_field).choices):
            is_listed = given[item.item].issubset(map(_hash, choices))
            checks[item.item] = ChoiceCheck(_hash(*choices), is_listed)
    return checks


def check(
    command: AllocateStock, items: Mapping[str, ItemRow], *, is_staff: bool
) -> dict[str, str] | Declined | CommandRejected:
    """Return the lines' choice labels by item, or decline the first unsuitable text.

    Staff may give any text. An unlisted one costs its line the label, because mails
    quote a labelled text even if the order is unpaid.
    """
    labels = {}
    for line in command.lines:
        stored = items[line.item].text_field
        if not stored and not line.text_length:
            continue
        field, is_listed = _decode_field(stored) if stored else None, True
        if field and field.choices:
            if line.text_length:
                found = (command.choice_checks or {}).get(line.item)
                if found is None or found.digest != _hash(*field.choices):
                    return CHOICES_CHANGED
                is_listed = found.is_listed
            if is_listed:
                labels[line.item] = field.label
        is_missing = line.text_units < line.quantity
        problem = find_problem(
            field, line.text_length, is_missing=is_missing, is_listed=is_listed
        )
        if problem and not is_staff:
            return Declined(problem, item=line.item)
    return labels
