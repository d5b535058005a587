"""Collects the rows that each notice of a comparison lists."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import starmap

from cartnet.importer.fields.notices import Notice, Sample, abbreviate
from cartnet.importer.fields.product_rows import Note
from cartnet.importer.products.parsed_file import ParsedFile


class Findings:
    """The rows for each note. In a note's text, ``{items}`` stands for their count."""

    def __init__(self, parsed: ParsedFile) -> None:
        self._parsed = parsed
        self._rows: dict[Note, Sample[tuple[int, str]]] = defaultdict(Sample)

    def add(self, note: Note, row: int, detail: str = "") -> None:
        self._rows[note].add(row, (row, detail))

    def _describe(self, row: int, detail: str) -> str:
        label = self._parsed.label(row)
        ends_with_detail = label.endswith(f" {detail})")
        return f"{label} ({detail})" if detail and not ends_with_detail else label

    def notices(self) -> Iterator[Notice]:
        for note, rows in self._rows.items():
            text = note.text.format(items=f"{rows.count} item{'s' * (rows.count > 1)}")
            names = starmap(self._describe, rows.first)
            options = dict([note.option]) if note.option else {}
            yield Notice(
                f"{text}: {abbreviate(dict.fromkeys(names), rows.count)}",
                options,
                note.is_warning,
            )


def list_fields(names: Iterable[str]) -> str:
    """List the names of an item's fields for a notice."""
    return ", ".join(names).replace("scheduled_sale", "sale with dates")
