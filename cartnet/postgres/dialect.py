"""Translates the state machines' SQL from SQLite's dialect to PostgreSQL's."""

import re
from collections.abc import Callable, Iterable
from functools import lru_cache
from itertools import count
from typing import TYPE_CHECKING, Any, Final

from cartnet.base.dbapi import Cursor as AnyCursor
from cartnet.postgres.backlog_queries import QUERIES
from cartnet.shop.assembly.machines import TABLES
lazy from cartnet.postgres.transaction import Transaction

_TABLE: Final = re.compile(r"\b(FROM|INTO|JOIN|UPDATE) (?!SET\b|unnest\b)(\w+)")

_SELECT_STAR: Final = re.compile(r"SELECT \* FROM (\w+)")

_JSON_EXTRACT: Final = re.compile(r"json_extract\(([\w.]+), '\$\.([\w.]+)'\)")

_COLUMNS: Final = [column for table in TABLES.values() for column in table.columns]
# Leave out a column name if it is numeric in any table, because COLLATE cannot be
# applied to numbers.
_TEXT_NAMES: Final = {each.name for each in _COLUMNS} - {
    each.name for each in _COLUMNS if each.type != "TEXT"
}
_TEXT: Final = rf"\b(?:\w+\.)?(?:{'|'.join(sorted(_TEXT_NAMES))})\b"
_BYTEWISE: Final = r'\g<0> COLLATE "C"'

_SORT_KEYS: Final = re.compile(r"(?<=ORDER BY ).*?(?= LIMIT | FOR |$)", re.DOTALL)

_COMPARED: Final = re.compile(
    rf"{_TEXT}(?= (?:[<>]=?|(?:NOT )?(?:LIKE|BETWEEN)) )"
    rf"|(?:(?<= [<>] )|(?<= [<>]= )|(?<=MIN\()|(?<=MAX\()){_TEXT}"
    r"|(?:(?<=LOWER\()|(?<=UPPER\())[\w.?]+"
)
"""Matches the text operands in SQL whose sort order or letter case matters.

Equality tests are not matched: they give the same result in every collation, and a
``COLLATE`` clause would stop them from using an index.
"""

_LIKE_WITH_CASE: Final = re.compile(r" LIKE (?!'[^A-Za-z']*'[ )])")
"""Matches each ``LIKE`` whose pattern may have ASCII letters. ``ILIKE`` is slower."""


@lru_cache(1_000)
def translate(sql: str, schema: str) -> bytes:
    """Number the parameters, and qualify each table with its schema.

    ``SELECT *`` is expanded to the known columns, since a later release may add more.
    """
    sql = _JSON_EXTRACT.sub(_extract_json, QUERIES.get(sql, sql))
    sql = _SELECT_STAR.sub(_expand_star, _compare_bytewise(sql))
    qualified = _TABLE.sub(rf'\1 "{schema}".\2', sql)
    numbers = count(1)
    return re.sub(r"\?", lambda _: f"${next(numbers)}", qualified).encode()


def _extract_json(match: re.Match[str]) -> str:
    r"""Translate ``json_extract`` of an id, or of another string that has no escapes.

    PostgreSQL fails if any string in the JSON has the ``\u`` escape of NUL or of a lone
    surrogate. So each ``\u`` first becomes ``\/``, which leaves the JSON valid even
    after another backslash.
    """
    readable = rf"REPLACE({match[1]}, E'\\u', E'\\/')"
    path = match[2].replace(".", ",")
    return f"""(({readable}::json #>> '{{{path}}}') COLLATE "C")"""


def _compare_bytewise(sql: str) -> str:
    """Treat text as SQLite does, whatever the database's collation and locale are.

    SQLite orders text by its bytes, knows the case of ASCII letters only, and ignores
    that case in ``LIKE``.
    """
    sql = _SORT_KEYS.sub(lambda keys: re.sub(_TEXT, _BYTEWISE, keys[0]), sql)
    return _LIKE_WITH_CASE.sub(" ILIKE ", _COMPARED.sub(_BYTEWISE, sql))


def _expand_star(match: re.Match[str]) -> str:
    names = ", ".join(each.name for each in TABLES[match[1]].columns)
    return f"SELECT {names} FROM {match[1]}"


class GroupCursor:
    """A DB-API style cursor over the tables of one group, within a transaction."""

    def __init__(self, transaction: Transaction, schema: str) -> None:
        self.transaction = transaction
        self._schema = schema
        self._statement = -1
        self._fetched = 0

    def execute(self, sql: str, parameters: Iterable[Any] = ()) -> None:
        """Queue a statement. It is sent when this or a later result is fetched."""
        translated_sql = translate(sql, self._schema)
        self._statement = self.transaction.queue(translated_sql, tuple(parameters))
        self._fetched = 0

    def executemany(self, sql: str, parameters: Iterable[Iterable[Any]]) -> None:
        for each in parameters:
            self.execute(sql, each)

    def queue(
        self, sql: str, parameters: Iterable[Any] = ()
    ) -> Callable[[], list[Any]]:
        """Queue a statement, and return a function that fetches its rows.

        All statements that are queued before that fetch share one round trip.
        """
        translated_sql = translate(sql, self._schema)
        statement = self.transaction.queue(translated_sql, tuple(parameters))
        return lambda: self.transaction.rows(statement)

    def queue_nextval(self, sequence: str) -> Callable[[], int]:
        """Queue a ``nextval`` call, and return a function that fetches the number."""
        rows = self.queue(f"""SELECT nextval('"{self._schema}".{sequence}')""")
        return lambda: int(rows()[0][0])

    def fetchone(self) -> Any:
        rows = self.fetchmany(1)
        return rows[0] if rows else None

    def fetchmany(self, size: int) -> list[Any]:
        first = self._fetched
        rows = self.transaction.rows(self._statement)[first : first + size]
        self._fetched += len(rows)
        return rows

    def fetchall(self) -> list[Any]:
        rows = self.transaction.rows(self._statement)
        first, self._fetched = self._fetched, len(rows)
        return rows[first:]


if TYPE_CHECKING:
    _cursor: type[AnyCursor] = GroupCursor
