"""Compares a file's redirects with the shop's, and finds those that cannot work."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Final

import msgspec

from cartnet.base.child_process import limit_memory
from cartnet.base.worker_process import serve_calls
from cartnet.shop.catalogue.spreadsheets.errors import UnreadableFile
from cartnet.shop.catalogue.spreadsheets.text import printable, shorten
from cartnet.shop.redirects.lookup import REDIRECT_CHAIN_MAX
from cartnet.shop.redirects.paths import (
    digest_of,
    handles_in,
    matching_digests,
    path_of,
)
from cartnet.shop.redirects.results import Redirect
from cartnet.web.files.plan_runners import (
    WORKBOOK_MEMORY_BYTES_MAX,
    WORKBOOK_SECONDS_MAX,
)
from cartnet.web.files.redirect_table import TableRow, read_redirects

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Mapping, Sequence

REDIRECT_ROWS_SHOWN_MAX: Final = 100
"""The most rows of each kind that the report on a file of redirects lists."""

_SOURCE_CHARACTERS_SHOWN: Final = 200

_ALWAYS_PAGES: Final = r"/(search|categories|products|operator)?"
_RESERVED: Final = re.compile(rf"{_ALWAYS_PAGES}|/(api|static|pictures)/.*")
"""The paths at which the web server never looks for a redirect."""

_PAGE: Final = re.compile(
    rf"{_ALWAYS_PAGES}|/withdraw|/(items|pages|pictures)/[^/]+|/categories/.+"
)
"""The paths at which the shop can have a page."""


class RedirectProblem(msgspec.Struct, frozen=True):
    """A row of a file of redirects that needs the owner's attention."""

    row: int
    source: str
    reason: str


class RedirectReport(msgspec.Struct, frozen=True):
    """The result of uploading a file of redirects.

    :ivar skipped: The rows that were left out, up to ``REDIRECT_ROWS_SHOWN_MAX``.
    :ivar warnings: The rows that were stored but lead to no page, up to the same limit.
    """

    added: int
    changed: int
    unchanged: int
    skipped: tuple[RedirectProblem, ...]
    skipped_count: int
    warnings: tuple[RedirectProblem, ...]
    warnings_count: int


def plan_upload(
    data: bytes, own_hosts: Collection[str], stored: Iterable[Redirect]
) -> tuple[list[Redirect], RedirectReport] | UnreadableFile:
    """Return the redirects to store and the report, or why the file is of no use."""
    try:
        rows = read_redirects(data, own_hosts)
    except UnreadableFile as error:
        return UnreadableFile(str(error))
    before = {digest_of(each.source): each.target for each in stored}
    wanted, skipped = _usable_rows(rows)
    after = before | {digest: row.target for digest, row in wanted.items()}
    # Repeat until no loop is left. Skipping a row keeps the stored redirect for its
    # address, and that redirect may form a new loop.
    while loops := [d for d, row in wanted.items() if _end(row.target, after) is None]:
        for digest in loops:
            reason = (
                "This redirect leads back to itself, or through more than"
                f" {REDIRECT_CHAIN_MAX} redirects."
            )
            skipped.append(_problem(wanted.pop(digest), reason))
        after = before | {digest: row.target for digest, row in wanted.items()}
    warnings = [
        _problem(row, f"This shop has no page at {end}. Redirect that address too.")
        for row in wanted.values()
        if (end := _end(row.target, after)) and not _may_be_page(end)
    ]
    changes = [
        row for digest, row in wanted.items() if before.get(digest) != row.target
    ]
    added = len(after) - len(before)
    skipped.sort(key=lambda problem: problem.row)
    report = RedirectReport(
        added,
        len(changes) - added,
        len(wanted) - len(changes),
        tuple(skipped[:REDIRECT_ROWS_SHOWN_MAX]),
        len(skipped),
        tuple(warnings[:REDIRECT_ROWS_SHOWN_MAX]),
        len(warnings),
    )
    return [Redirect(row.source, row.target) for row in changes], report


def _usable_rows(
    rows: Sequence[TableRow],
) -> tuple[dict[str, TableRow], list[RedirectProblem]]:
    """Return the usable rows, and the problems of the other rows.

    The usable rows are keyed by the digest of their old address. If several have the
    same old address, the first is kept.
    """
    usable: dict[str, TableRow] = {}
    problems = []
    for row in rows:
        if row.problem is not None:
            problems.append(_problem(row, row.problem))
        elif row.source == row.target:
            problems.append(_problem(row, "This redirect leads back to itself."))
        elif _RESERVED.fullmatch(path_of(row.source)):
            problems.append(_problem(row, "This shop uses that address itself."))
        elif (first := usable.setdefault(row.digest, row)).target != row.target:
            reason = f"Row {first.row} already redirects this old address elsewhere."
            problems.append(_problem(row, reason))
    return usable, problems


def _end(address: str, targets: Mapping[str, str]) -> str | None:
    """Follow the redirects from a target. Return None if the chain is too long."""
    for _ in range(REDIRECT_CHAIN_MAX):
        digest = next((d for d in matching_digests(address) if d in targets), None)
        if digest is None:
            return address
        if targets[digest] == address and _PAGE.fullmatch(path_of(address)):
            return address  # This only corrects the letter case or a final slash.
        address = targets[digest]
    return None


def _may_be_page(address: str) -> bool:
    return bool(_PAGE.fullmatch(path_of(address)) or handles_in(address))


def _problem(row: TableRow, reason: str) -> RedirectProblem:
    source = shorten(printable(row.source), _SOURCE_CHARACTERS_SHOWN)
    return RedirectProblem(row.row, source, reason)


def serve() -> None:
    """Run in a child process, and plan redirect uploads for the parent process."""
    limit_memory(WORKBOOK_MEMORY_BYTES_MAX)
    serve_calls(plan_upload, int(WORKBOOK_SECONDS_MAX))
