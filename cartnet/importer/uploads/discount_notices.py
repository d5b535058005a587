"""Lists what the owner should check before creating the codes of a file."""

import math
from collections.abc import Iterable, Iterator
from typing import Final

from cartnet.importer.rows.text import printable, shorten
from cartnet.importer.uploads.discount_tables import Remarks
from cartnet.importer.uploads.discount_terms import Cells
from cartnet.shop.discounts.calls import normalise_code
from cartnet.shop.discounts.results import Discount

_TEXTS_SHOWN: Final = 50
_CODES_SHOWN: Final = 5


def list_notices(
    discounts: list[Discount],
    rows: list[Cells],
    remarks: Remarks,
    highest_price: int | None,
) -> Iterator[str]:
    """Yield the notices for the ``discounts`` that were made of a file's ``rows``."""
    created = {each.code for each in discounts}

    def join_created(codes: Iterable[str]) -> str:
        found = (code for code in map(normalise_code, codes) if code in created)
        return _join(found, _CODES_SHOWN)

    limit = math.inf if highest_price is None else highest_price
    if high := join_created(d.code for d in discounts if (d.amount or 0) > limit):
        yield (
            "The amounts of these codes are higher than every price in the shop:"
            f" {high}. If the file counts cents, divide its amounts by 100."
        )
    for kind, texts in remarks.items():
        quotes = []
        for text, codes in texts.items():
            if text and not codes:
                quotes.append(quote(text))
            elif text and (names := join_created(codes)):
                quotes.append(f"{quote(text)} ({names})")
        if quotes and created:
            yield (
                f"{kind} have no effect, so check that they do not restrict a code:"
                f" {_join(quotes, _TEXTS_SHOWN)}."
            )
    doubtful = [cells for cells in rows if cells["possible titles row"]]
    if below := join_created(cells["code"] for cells in doubtful):
        yield (
            f"Row {doubtful[0]['possible titles row']} has words instead of a discount."
            " If such a row begins another table, give it titles such as Code and"
            f" Amount, or the earlier titles will apply to the codes below it: {below}."
        )
    unknown = (title for cells in rows for title in cells["unknown"].splitlines())
    if titles := _join(unknown, _TEXTS_SHOWN):
        yield f"Codes with a value in these unknown columns are skipped: {titles}."
    if vouchers := join_created(cells["code"] for cells in rows if cells["voucher"]):
        yield (
            "The file seems to tick off one-time vouchers, so these work once:"
            f" {vouchers}. For more uses, give them a Usage limit."
        )
    if any(each.once_per_customer for each in discounts):
        yield (
            "Codes that work once per customer start afresh: customers who used one in"
            " the old shop can use it once more."
        )
    if join_created(cells["code"] for cells in rows if cells["workbook"]):
        yield (
            "Colours of cells are not read. If a colour marks codes that must no longer"
            " work, delete their rows."
        )
    if unlimited := join_created(each.code for each in discounts if each.uses is None):
        yield f"Codes without a usage limit work any number of times: {unlimited}."


def quote(text: str) -> str:
    """Quote a text that may be a few sentences long."""
    return f'"{printable(shorten(text, 300))}"'


def _join(texts: Iterable[str], shown: int) -> str:
    distinct = list(dict.fromkeys(texts))
    more = f" and {len(distinct) - shown} more" if len(distinct) > shown else ""
    return ", ".join(distinct[:shown]) + more
