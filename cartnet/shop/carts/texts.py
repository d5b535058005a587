"""The personal texts of a cart's or an order's line, such as engravings.

A line lists each text once, oldest first, with the number of units that get it. Its
remaining units have no text. Texts are never trimmed or normalised, and their lengths
are counted in code points. If an item lists choices, the chosen value is the text.
"""

import re
from collections.abc import Iterable, Sequence
from hashlib import sha256
from typing import Annotated, Final, Literal

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.layout import Since
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.arguments import list_of
from cartnet.shop.api.field_types import Quantity
from cartnet.shop.machines.stored_rejections import stored_rejection

CART_TEXT_BYTES_MAX: Final = 16 * 1024
"""The most personal text in a cart or an order, measured as the JSON of its `texts`."""

TOO_MUCH_TEXT: Final = stored_rejection(
    "too_large",
    "That is too much personal text for one order. Order the rest separately.",
    {"field": "text"},
)

_FirstProblem = Literal["text_required", "text_too_long", "text_not_offered"]
TextProblem = _FirstProblem | Annotated[Literal["text_not_listed"], Since(versions.V15)]

PROBLEM_MESSAGES: Final[dict[TextProblem, str]] = {
    "text_required": "An item needs a personal text. Enter one for each unit.",
    "text_too_long": "A personal text is too long for its item. Shorten it.",
    "text_not_offered": "An item takes no personal text. Remove the text.",
    "text_not_listed": "An item does not offer that choice. Choose one from its list.",
}
"""Shards store these messages with idempotency keys, so they must never change."""

LINE_TEXTS_MAX: Final = 700
"""The longest list of `texts`. More different ones would not fit into a cart."""

_BLANK: Final = r" \n\xa0\u2000-\u200b\u3000"
_PATTERN: Final = rf"(?=[{_BLANK}]*[^{_BLANK}])[^\x00-\x09\x0b-\x1f\x7f-\x9f]{{1,500}}"
_DESCRIPTION: Final = (
    "visible text of at most 500 characters, with no control character but line feeds"
)

Text = Annotated[
    str, msgspec.Meta(pattern=rf"\A{_PATTERN}\Z", description=_DESCRIPTION)
]
TextOrEmpty = Annotated[
    str, msgspec.Meta(pattern=rf"\A({_PATTERN})?\Z", description=_DESCRIPTION)
]

_INVISIBLE: Final = re.compile(
    r"[\s\xad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f\u200b-\u200f"
    r"\u202a-\u202e\u2060-\u206f\u2800\u3164\ufe00-\ufe0f\ufeff\uffa0\ufff0-\ufff8"
    r"\U0001bca0-\U0001bca3\U0001d173-\U0001d17a\U000e0000-\U000e0fff]*"
)
"""Matches white space, Unicode's default ignorable code points and blank Braille."""


# Logs and rows are decoded with this struct too, so never tighten its limits.
class LineText(Arguments, frozen=True):
    """A personal text, and the number of a line's units that get it."""

    text: Text
    quantity: Quantity


Texts = Annotated[
    tuple[LineText, ...], list_of(LINE_TEXTS_MAX, "objects with text and quantity", 0)
]


class TextLimits(msgspec.Struct, frozen=True):
    """The part of an item's ``text_field`` that decides which texts it accepts."""

    max_length: int
    required: bool
    choices: tuple[str, ...] = ()


_decode = msgspec.json.Decoder(tuple[LineText, ...]).decode


def decode_texts(stored: str | None) -> Texts:
    return () if stored is None else _decode(stored)


def encode_texts(texts: Iterable[LineText], quantity: int) -> str | None:
    """Encode the texts of a line with ``quantity`` units.

    Equal texts merge into the later one. If units are too few, the newest are dropped.
    """
    merged: dict[str, int] = {}
    for each in texts:
        if units := min(each.quantity, quantity):
            merged[each.text] = merged.pop(each.text, 0) + units
            quantity -= units
    kept = [LineText(*pair) for pair in merged.items()]
    return msgspec.json.encode(kept).decode() if kept else None


def is_visible(text: str) -> bool:
    """Return whether a text shows anything. ``Text`` admits some that do not."""
    return not _INVISIBLE.fullmatch(text)


def exceeds_limit(stored: Iterable[str | None]) -> bool:
    """Return whether the encoded texts of some lines are too large for one cart."""
    return sum([len(each.encode()) for each in stored if each]) > CART_TEXT_BYTES_MAX


def count_units(texts: Iterable[LineText]) -> int:
    return sum([each.quantity for each in texts])


def longest_length(texts: Iterable[LineText]) -> int:
    return max([len(each.text) for each in texts], default=0)


def are_listed(texts: Iterable[LineText], choices: Sequence[str]) -> bool:
    return all(each.text in choices for each in texts)


def can_carry_over(texts: Texts, limits: TextLimits, *, is_choice: bool) -> bool:
    """Return whether another item's texts suit a text field.

    :param is_choice: Whether they were chosen from a list. A free text field does not
        take those, or a grind would be engraved.
    """
    if limits.choices:
        return are_listed(texts, limits.choices)
    return not is_choice and longest_length(texts) <= limits.max_length


def hash_texts(texts: Sequence[object]) -> str:
    """Hash arguments that contain texts, to keep the texts out of idempotency keys."""
    return sha256(msgspec.json.encode(texts)).hexdigest()


def find_problem(
    limits: TextLimits | None, length: int, *, is_missing: bool, is_listed: bool
) -> TextProblem | None:
    """Check a line against its item's text field, if the item has one.

    :param length: The length of the line's longest text, or 0.
    :param is_missing: Whether any unit lacks a text.
    :param is_listed: Whether all texts are among the choices, if the item has any.
    """
    if limits is None:
        return "text_not_offered" if length else None
    if limits.choices and length and not is_listed:
        return "text_not_listed"
    if not limits.choices and length > limits.max_length:
        return "text_too_long"
    return "text_required" if limits.required and is_missing else None


def reject_text(problem: TextProblem, item: str) -> CommandRejected:
    details = {"field": "text", "reason": problem, "item": item}
    return stored_rejection("bad_request", PROBLEM_MESSAGES[problem], details)
