"""Reads redirects from a CSV file or a workbook, as shops and plugins export them.

For the manual:

Upload a CSV file or a workbook with two columns, whose titles are optional. The exports
of Shopify, Matrixify and WordPress's Redirection plugin need no editing. Each row adds
a redirect, or replaces the one for the same old address. If an upload fails halfway,
upload the file again. For example::

    Redirect from,Redirect to
    /about-us,/pages/about
    /cart,/#/cart
    /my-account,/#/account
    https://old.example/index.php?product_id=7,/items/HAT-1

:column Redirect from: The old address, as a path or a URL. Its host, letter case,
    percent-encoding and final slash are ignored. Without a query (the part after
    ``?``), it matches a request with any query. With a query, the request must have the
    same parameters in any order, apart from tracking parameters such as ``utm_source``.
:column Redirect to: A path in this shop, or another old address. A full URL counts as a
    path if its host is this shop's, or that of an old address in the file. The
    visitor's query is not passed on.

A redirect to any other URL is left out, unless you first tick **Allow the file to
redirect to other sites**. The URL is then used as it is, and can form a loop. So write
paths for a domain that will become this shop's.

The upload leaves out patterns such as ``/blog/*`` or ``/blog/{post}``, loops,
struck-out rows, errors such as ``#N/A``, and addresses that the shop always serves,
such as ``/?p=12``. A redirect to a hidden product, or to a missing product, page or
category, is stored with a warning, so import the products first.
"""

import re
from collections.abc import Collection, Iterator, Sequence
from functools import cache
from io import BytesIO
from itertools import islice
from typing import Final, NamedTuple

from cartnet.importer.fields.columns.column_names import is_known_title
from cartnet.importer.fields.feeds import read_feed
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import Sheet, read_sheets
from cartnet.importer.rows.shown_cells import explain_error, shown_rows
from cartnet.importer.rows.wxr import is_wxr, read_posts
from cartnet.shop.api.field_types import is_valid
from cartnet.shop.redirects.calls import REDIRECT_CHARACTERS_MAX, Target
from cartnet.shop.redirects.paths import digest_of, handles_in, to_ascii
from cartnet.shop.redirects.rules import REDIRECTS_MAX

_ADDRESS: Final = "( ?(url|path|address|page|link|adresse|pfad|seite))?"
_SOURCE_TITLE: Final = re.compile(
    "(redirect ?)?from|path|url|(source|origin|old|request|alt(er?)?|von|quelle?"
    f"|ancien(ne)?|oude?|antigu[ao]|origen|vecchi[ao]){_ADDRESS}"
)
_TARGET_TITLE: Final = re.compile(
    "(redirect ?)?to|(target|destination|new|redirect|neu(er?)?|nach|ziel"
    f"|nouveau|nouvelle|cible|nieuwe?|nuev[ao]|destino|nuov[ao]){_ADDRESS}"
)
_PATTERN_MARKS: Final = {("regex", "1"), ("regex", "true"), ("format", "regex")}
_DISABLED_MARKS: Final = {("status", "disabled"), ("command", "delete")}
_MARKS: Final = _PATTERN_MARKS | _DISABLED_MARKS
_MARK_TITLES: Final = {title for title, _ in _MARKS}
_PATTERN: Final = re.compile(
    r"\*|\A\^|\(\.\+|\]\+\)|/\??\$\Z|[?&](?!utm_)\w+=\{\w+\}|\A[^?#]*"
    r"(\{[^/{}]+\}|%7B\w+%7D|/:[a-zA-Z]|/(<[\w:]+>|\[[\w.]+\]|%[a-z_]+%)(?![\w%-]))"
)
"""Matches wildcards, regular expressions, and placeholders: {a}, :a, <a>, [a], %a%."""

_URL: Final = re.compile(r"(https?:)?//", re.IGNORECASE)
_HOST_AND_PATH: Final = re.compile(r"([\w-]+\.)+(?!php/|html?/|aspx?/)[a-z]{2,}/", re.I)
_FORBIDDEN: Final = re.compile(r"[\x00-\x1f\x7f-\x9f\\]")


class TableRow(NamedTuple):
    """One redirect of a file.

    :ivar source: the old address as a percent-encoded path, or the cell's text if there
        is a ``problem``.
    :ivar digest: the hash of the old address, which identifies the redirect.
    :ivar problem: the reason why the row cannot be used.
    """

    row: int
    source: str
    target: str = ""
    digest: str = ""
    problem: str | None = None


class _Cells(NamedTuple):
    """The cells of a row that describe a redirect.

    :ivar marks: the (column title, value) pairs that mark the redirect as disabled, or
        its old address as a pattern.
    :ivar error: the message for a formula's error in any of these cells.
    """

    row: int
    source: str
    target: str
    marks: frozenset[tuple[str, str]] = frozenset()
    error: str | None = None


class _BadRow(Exception):
    """A row cannot be used. The message is a sentence for the owner."""


def read_redirects(
    data: bytes,
    own_hosts: Collection[str],
    other_sites: bool,
    encoding: str | None = None,
) -> list[TableRow]:
    """Return the redirects in a file's visible sheets, one for each row.

    :param own_hosts: the host names of this shop. A redirect's new address may be a
        full URL if its host is one of these, or occurs among the file's old addresses.
    :param other_sites: whether to accept the URLs of other hosts too, as they are.
    :param encoding: the codec that the user has chosen, if any.
    :raises UnreadableFile: if the file cannot be read, or has no redirects.
    """
    sheets = read_sheets(
        BytesIO(data), encoding, is_title=is_known_title, read_xml=read_feed
    )
    all_cells = (
        cells for sheet in sheets if not sheet.is_hidden for cells in _find_cells(sheet)
    )
    rows = _find_permalinks(data) if is_wxr(data) else all_cells
    found = list(islice(rows, REDIRECTS_MAX + 1))
    if len(found) > REDIRECTS_MAX:
        raise UnreadableFile(f"it has more than {REDIRECTS_MAX} redirects")
    if not found and not is_wxr(data):
        raise UnreadableFile(
            "it has no redirects: put old addresses such as /about-us into the first"
            " column, and new ones such as /pages/about into the second"
        )
    hosts = {_bare(host) for host in own_hosts} | {_host(each.source) for each in found}
    return [_to_row(cells, hosts, other_sites) for cells in found]


def _find_permalinks(data: bytes) -> Iterator[_Cells]:
    """Yield the custom and former addresses of a WordPress export's products."""
    posts = [p for p in read_posts(BytesIO(data), ["product"]) if p.status == "publish"]
    for number, post in enumerate(posts, 1):
        if post.slug not in handles_in(to_ascii(_split(post.link)[1])):
            yield _Cells(number, post.link, f"/product/{post.slug}")
    # These come last, because another product may have taken over a former slug.
    for number, post in enumerate(posts, 1):
        base = post.link[:REDIRECT_CHARACTERS_MAX].rstrip("/").rpartition("/")[0]
        former = [] if "?" in post.link else post.meta.get("_wp_old_slug", [])
        for slug in filter(None, former):
            yield _Cells(number, f"{base}/{slug}/", f"/product/{post.slug}")


def _find_cells(sheet: Sheet) -> Iterator[_Cells]:
    """Yield a sheet's rows of redirects.

    They start below the column titles or, if there are none, at the first row with two
    addresses. A later row of titles begins another table.
    """
    columns: tuple[int, int] | None = None
    titles: list[str] = []
    struck_rows = cache(sheet.struck_rows)
    for row in shown_rows(sheet):
        number, cells = row.number, [str(cell).strip() for cell in row.cells]
        filled = [at for at, cell in enumerate(cells) if cell]
        if not filled:
            continue
        if columns is None or not any(_is_address(str(c).strip()) for c in row.own):
            words = [re.sub(r"[\s_-]+", " ", cell.lower()) for cell in cells]
            if found := _titled_columns(words):
                columns, titles = found, words
                continue
        if columns is None:
            if not _is_address(cells[filled[0]]):
                # Skip a heading, or column titles in a language that is not recognised.
                continue
            if len(filled) < 2 or not _is_address(cells[filled[1]]):
                yield _Cells(number, cells[filled[0]], "")
                continue
            columns = filled[0], filled[1]
        if row.is_continuation(columns):
            continue
        source, target = (cells[at] if at < len(cells) else "" for at in columns)
        titled = list(zip(titles, cells, strict=False))
        marks = frozenset((title, cell.lower()) for title, cell in titled) & _MARKS
        if number in struck_rows(columns):
            marks |= _DISABLED_MARKS
        mark_cells = (cell for title, cell in titled if title in _MARK_TITLES)
        error = explain_error([source, target, *mark_cells])
        yield _Cells(number, source, target, marks, error)


def _titled_columns(titles: Sequence[str]) -> tuple[int, int] | None:
    sources, targets = (
        [at for at, title in enumerate(titles) if pattern.fullmatch(title)]
        for pattern in (_SOURCE_TITLE, _TARGET_TITLE)
    )
    return (sources[0], targets[0]) if sources and targets else None


def _is_address(cell: str) -> bool:
    return cell.startswith("/") or bool(_URL.match(cell) or _HOST_AND_PATH.match(cell))


def _to_row(cells: _Cells, hosts: Collection[str], other_sites: bool) -> TableRow:
    try:
        source, target = _check(cells, hosts, other_sites)
    except _BadRow as problem:
        return TableRow(cells.row, cells.source, problem=str(problem))
    return TableRow(cells.row, source, target, digest_of(source))


def _check(cells: _Cells, hosts: Collection[str], other_sites: bool) -> tuple[str, str]:
    """Return the source and the target of a row, or raise ``_BadRow``."""
    if cells.error:
        raise _BadRow(cells.error)
    if cells.marks & _DISABLED_MARKS:
        raise _BadRow("The file marks this redirect as disabled.")
    if cells.marks & _PATTERN_MARKS or _PATTERN.search(cells.source):
        raise _BadRow("Patterns are not supported. List each old address.")
    if not cells.source:
        raise _BadRow("The old address is missing.")
    if not _is_address(cells.target):
        raise _BadRow("The new address must start with a slash, as in /pages/about.")
    source, path = _path(cells.source).partition("#")[0], _path(cells.target)
    if not (host := _host(cells.target)) or host in hosts:
        return source, path
    if not other_sites:
        raise _BadRow(
            "The new address is on another site. If it is in this shop, remove"
            " everything before its path. Otherwise allow redirects to other sites."
        )
    if not is_valid(url := to_ascii(cells.target), Target):
        raise _BadRow("Write another site's address as in https://blog.example/news.")
    return source, url


def _split(address: str) -> tuple[str, str]:
    """Return an address's host, which may be empty, and the rest."""
    if _HOST_AND_PATH.match(address):
        address = f"//{address}"
    if (prefix := _URL.match(address)) is None:
        return "", address
    host, *rest = re.split(r"(?=[/?#])", address[prefix.end() :], maxsplit=1)
    return host or "/", "".join(rest)


def _host(address: str) -> str:
    return _bare(_split(address)[0])


def _bare(host: str) -> str:
    return re.sub(r"\Awww\.|:\d+\Z", "", host.lower())


def _path(address: str) -> str:
    if _FORBIDDEN.search(address):
        raise _BadRow("An address cannot have a backslash or a control character.")
    path = "/" + to_ascii(_split(address)[1]).lstrip("/")
    if len(path) > REDIRECT_CHARACTERS_MAX:
        raise _BadRow(
            f"An address can have at most {REDIRECT_CHARACTERS_MAX} characters."
        )
    return path
