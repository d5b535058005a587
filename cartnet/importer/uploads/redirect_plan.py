"""Compares a file's redirects with the shop's, and finds those that cannot work."""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final, NamedTuple

import msgspec

from cartnet.importer.rows.encodings import EncodingSample
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.text import printable, shorten
from cartnet.importer.rows.wxr import is_wxr
from cartnet.importer.uploads.redirect_table import TableRow, read_redirects
from cartnet.shop.redirects.listings import match_listing
from cartnet.shop.redirects.lookup import REDIRECT_CHAIN_MAX
from cartnet.shop.redirects.paths import (
    digest_of,
    handles_in,
    matching_digests,
    path_of,
)
from cartnet.shop.redirects.results import Redirect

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
    """The result or the preview of uploading a file of redirects.

    :ivar skipped: The first 100 rows that were left out.
    :ivar warnings: The first 100 rows that were stored, but lead to no page.
    :ivar imported: False for a preview.
    :ivar encoding: The encoding to check, or null for Unicode or a modern workbook.
    """

    added: int
    changed: int
    unchanged: int
    skipped: tuple[RedirectProblem, ...]
    skipped_count: int
    warnings: tuple[RedirectProblem, ...]
    warnings_count: int
    imported: bool = False
    encoding: EncodingSample | None = None


class Chain(msgspec.Struct, frozen=True, gc=False):
    """The chain of redirects that starts at one row of a file.

    :ivar pages: The addresses along the chain at which there may be a page.
    """

    row: int
    source: str
    end: str
    pages: tuple[str, ...]


class RedirectPlan(NamedTuple):
    """The redirects to store, and the data for the report on them.

    :ivar report: The report without its warnings, which depend on the shop's pages.
    """

    changes: list[Redirect]
    report: RedirectReport
    chains: list[Chain]

    @property
    def targets(self) -> list[str]:
        """The addresses at which the shop should have pages."""
        return list(dict.fromkeys(each for c in self.chains for each in c.pages))

    def complete_report(self, missing: set[str]) -> RedirectReport:
        """Return the report with its warnings, given the targets that have no page."""
        dead = [each for each in self.chains if missing.issuperset(each.pages)]
        shown = dead[:REDIRECT_ROWS_SHOWN_MAX]
        return msgspec.structs.replace(
            self.report,
            warnings=tuple(_problem(c, _explain_missing(c.end)) for c in shown),
            warnings_count=len(dead),
        )


def plan_upload(
    data: bytes,
    hosts: Collection[str],
    stored: Iterable[Redirect],
    other_sites: bool,
    encoding: str | None = None,
) -> RedirectPlan | UnreadableFile:
    """Return the redirects to store and the report, or why the file is of no use."""
    try:
        rows = read_redirects(data, hosts, other_sites, encoding)
    except UnreadableFile as error:
        return UnreadableFile(str(error))
    before = {digest_of(each.source): each.target for each in stored}
    if is_wxr(data):  # The owner has not written these rows, so keep her own targets.
        rows = [row._replace(target=before.get(row.digest, row.target)) for row in rows]
    wanted, skipped = _usable_rows(rows)
    after = before | {digest: row.target for digest, row in wanted.items()}
    # Repeat until no loop is left. Skipping a row keeps the stored redirect for its
    # address, and that redirect may form a new loop.
    while loops := [d for d, row in wanted.items() if not _chain(row.target, after)]:
        for digest in loops:
            reason = (
                "This redirect leads back to itself, or through more than"
                f" {REDIRECT_CHAIN_MAX} redirects."
            )
            skipped.append(_problem(wanted.pop(digest), reason))
        after = before | {digest: row.target for digest, row in wanted.items()}
    chains = []
    for row in wanted.values():
        chain = _chain(row.target, after)
        pages = tuple(filter(_may_be_page, chain))
        if chain[-1].startswith("/"):  # Another site's pages cannot be checked.
            chains.append(Chain(row.row, row.source, chain[-1], pages))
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
        warnings=(),
        warnings_count=0,
    )
    redirects = [Redirect(row.source, row.target) for row in changes]
    return RedirectPlan(redirects, report, chains)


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


def _chain(address: str, targets: Mapping[str, str]) -> list[str]:
    """Return a target and the addresses that follow it, or [] if there are too many."""
    chain = []
    for _ in range(REDIRECT_CHAIN_MAX):
        chain.append(address)
        digest = next((d for d in matching_digests(address) if d in targets), None)
        if digest is None:
            return chain
        if targets[digest] == address and _PAGE.fullmatch(path_of(address)):
            return chain  # This only corrects the letter case or a final slash.
        address = targets[digest]
    return []


def _explain_missing(address: str) -> str:
    if address.startswith("/items/") or handles_in(address):
        return (
            f"No product is visible at {address}. Add or show the product, or choose"
            " another new address."
        )
    return f"This shop has no page at {address}. Add the page, or redirect it too."


def _may_be_page(address: str) -> bool:
    path = path_of(address)
    return bool(_PAGE.fullmatch(path) or handles_in(path) or match_listing(path))


def _problem(row: TableRow | Chain, reason: str) -> RedirectProblem:
    source = shorten(printable(row.source), _SOURCE_CHARACTERS_SHOWN)
    return RedirectProblem(row.row, source, reason)
