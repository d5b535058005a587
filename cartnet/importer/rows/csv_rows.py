"""Splits the text of a CSV file into rows of cells."""

import csv
import io
import re
from collections import Counter
from collections.abc import Callable, Iterator
from itertools import chain
from typing import Final

from cartnet.base.limits import IMPORT_HEADER_ROWS_MAX, IMPORT_ROW_CHARACTERS_MAX
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.text import quoted

SEPARATORS: Final = {",": "commas", ";": "semicolons", "\t": "tabs", "|": "bars"}

_SAMPLE_CHARACTERS: Final = 100_000
_UNCLOSED: Final = "a quotation mark opens a cell but is never closed"

# Raise the csv module's limit on a cell's size, which a description with an embedded
# picture exceeds.
csv.field_size_limit(max(csv.field_size_limit(), IMPORT_ROW_CHARACTERS_MAX))


class MalformedRow(list[str]):
    """The cells of a line with a stray quotation mark, which may be wrongly split."""

    reason = ""


def detect_separator(text: str, is_title: Callable[[str], bool]) -> str:
    """Pick the separator that gives the most known titles, or the most regular rows."""
    head = io.StringIO(text[:_SAMPLE_CHARACTERS], newline="")
    lines = [line for _, line in zip(range(IMPORT_HEADER_ROWS_MAX), head, strict=False)]

    def score(separator: str) -> tuple[int, int, bool]:
        rows = list(csv.reader(lines, delimiter=separator, skipinitialspace=True))
        titles = ((len(set(filter(is_title, row))), len(row)) for row in rows)
        known, length = max(titles, default=(0, 0))
        if known > 1:
            return known, length, False
        lengths = Counter(len(row) for row in rows if len(row) > 1)
        # In a tie, prefer any other separator to the comma, which also occurs in names
        # and numbers.
        return 0, max(lengths.values(), default=0), bool(lengths) and separator != ","

    return max(SEPARATORS, key=score)


def read_csv(
    chunks: Iterator[str],
    separator: str,
    is_omitted: Callable[[int], bool] | None = None,
) -> Iterator[list[str]]:
    """Yield the cells of each row.

    :param is_omitted: tells by its number whether the user leaves a row out. If it is
        unclear where such a row ends, it and the omitted rows after it are one line
        each.
    :raises UnreadableFile: if it is unclear where a row ends.
    """
    row_lines: list[str] = []
    length = 0
    source = _split_lines(chunks)

    def read_lines() -> Iterator[str]:
        nonlocal length
        for line in source:
            row_lines.append(line)
            length += len(line)
            if length > IMPORT_ROW_CHARACTERS_MAX:
                raise csv.Error(
                    f"expected at most {IMPORT_ROW_CHARACTERS_MAX} characters in a row;"
                    f" perhaps {_UNCLOSED}"
                )
            yield line

    def read_row() -> list[str] | None:
        try:
            return next(strict, None)
        except csv.Error as error:
            if "expected after" not in str(error):
                raise
        rest = chain(row_lines.copy(), lines)
        cells = next(csv.reader(rest, delimiter=separator, skipinitialspace=True))
        return _check_quotes(cells, row_lines, separator)

    lines = read_lines()
    strict = csv.reader(lines, delimiter=separator, skipinitialspace=True, strict=True)
    number = 1
    while True:
        row_lines.clear()
        length = 0
        try:
            cells = read_row()
        except csv.Error as error:
            reason = _UNCLOSED if "unexpected end" in str(error) else error
            if not (is_omitted and is_omitted(number)):
                raise UnreadableFile(f"row {number}: {reason}") from None
            source = chain(row_lines.copy(), source)
            while is_omitted(number) and (line := next(source, "")):
                if len(line) > IMPORT_ROW_CHARACTERS_MAX:
                    # The lines after this one cannot be read, and must not get lost.
                    raise UnreadableFile(f"row {number} is too long") from None
                yield [line]
                number += 1
            lines = read_lines()
            strict = csv.reader(lines, strict.dialect)
            continue
        if cells is None:
            return
        yield cells
        number += 1


def _check_quotes(cells: list[str], lines: list[str], separator: str) -> list[str]:
    """Return the cells of a row that has text after a closing quotation mark.

    :raises csv.Error: if that text is not just whitespace, and the row spans several
        lines.
    """
    text, sign = "".join(lines).rstrip("\r\n"), re.escape(separator)
    cell = rf' *+(?:"(?:[^"]++|"")*+"[^\S{sign}]*+|(?!")[^{sign}]*+)'
    valid = re.match(rf"(?:{cell}(?:{sign}|\Z))*+", text)
    assert valid is not None, "the pattern matches an empty text"
    if valid.end() == len(text):
        return cells
    reason = (
        'a quotation mark inside a quoted cell must be doubled, as in "5"" pipe", but'
        f" the row has {quoted(text[valid.end() :])}"
    )
    if len(lines) > 1:
        raise csv.Error(reason)
    if separator == "\t":
        # Many programs never quote tab-separated cells, so keep the quotation marks as
        # text.
        return text.split("\t")
    row = MalformedRow(cells)
    row.reason = reason
    return row


def _split_lines(chunks: Iterator[str]) -> Iterator[str]:
    """Yield lines with their ends. A line that is too long for a row is cut short."""
    rest = ""
    for chunk in chunks:
        lines = io.StringIO(rest + chunk, newline="").readlines()
        # The last line may continue in the next chunk, even after a carriage return.
        rest = lines.pop() if lines else ""
        yield from lines
        if len(rest) > IMPORT_ROW_CHARACTERS_MAX:
            break
    if rest:
        yield rest
