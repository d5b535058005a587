"""The search index in PostgreSQL: derived tables in the inventory's schema.

The tables are not among the group's objects, so backups and ``cartnet copy`` leave them
out. Any process may update them, but only one at a time, under an advisory lock. If the
extension ``pg_trgm`` cannot be created, searches give the same results more slowly.
"""

import re
from collections.abc import Callable, Sequence
from itertools import count
from typing import Any, Final

from psycopg import OperationalError, errors
from twisted.logger import Logger

from cartnet.base.environment import Stopwatch
from cartnet.base.errors import ApiError
from cartnet.base.manual import cite_manual
from cartnet.postgres.connection import DatabaseConnection, DatabaseLost, Unprepared
from cartnet.postgres.pool import ConnectionPool, Job
from cartnet.postgres.transaction import BEGIN_READ, BEGIN_WRITE, Transaction
from cartnet.shop.search.patterns import BOUNDARY, word_expression
from cartnet.shop.search.schema import (
    INDEXES,
    TABLES,
    UPGRADES,
    IndexDamaged,
    Sql,
    Text,
    read_state,
    run_all,
    too_much_work,
)
from cartnet.shop.search.updates import list_number

SEARCH_SECONDS_MAX: Final = 2.0
"""The time limit of a search on PostgreSQL. Slower ones fail with ``too_large``."""

_LOCK_ID: Final = int.from_bytes(b"cartnetI")

_TYPES: Final = {
    "key": "bigint PRIMARY KEY",
    "integer": "bigint NOT NULL",
    "text": 'text COLLATE "C" NOT NULL',
}

_OPTION_LINES: Final = (
    # This index covers all rows, since the planner ignores a partial one's statistics.
    "INDEX search_option_lines ON search_items"
    " USING gin (string_to_array(options, chr(10)))"
)
_UPGRADES: Final = {
    **UPGRADES,
    "search_option_lines": (f"CREATE {_OPTION_LINES}", "ANALYZE search_items"),
}

_SETTINGS: Final = (
    # Parallelising these short queries costs more than it saves, and a commit that is
    # lost is simply made again.
    "SELECT set_config('max_parallel_workers_per_gather', '0', true),"
    " set_config('enable_mergejoin', 'off', true),"
    " set_config('random_page_cost', '1.1', true),"
    " set_config('synchronous_commit', 'off', true)"
)
# A search for a common word is faster if it scans a table.
_SETTINGS_FOR_READS: Final = b"SELECT set_config('enable_seqscan', 'on', true)"
_ALLOW_LONG_PAUSES: Final = b"SET LOCAL idle_in_transaction_session_timeout = '1min'"

_LIMIT_NEXT_STATEMENT: Final = (
    # The next statement gets what is left of the transaction's time limit, but at least
    # 50 ms, which is enough for a quick look-up.
    b"SELECT set_config('statement_timeout', greatest(50, 1000 * ($1::float8"
    b" - date_part('epoch', clock_timestamp() - now())))::int::text, true)"
)

_TABLE: Final = re.compile(rf"\b(?:{'|'.join(TABLES)})\b")
_NAMED: Final = re.compile(r"(\bIN )?(?<!:):(\w+)")
_LIKE_SPECIAL: Final = re.compile(r"[\\%_]")

_DAMAGE: Final = (
    errors.UndefinedTable,
    errors.UndefinedColumn,
    errors.UniqueViolation,
    errors.DataCorrupted,
    errors.IndexCorrupted,
)


class DatabaseIndex:
    """Implements :class:`~cartnet.shop.search.schema.Index`."""

    draft = None

    def __init__(
        self, pool: ConnectionPool, schema: str, clock: Stopwatch, logger: Logger
    ) -> None:
        self._pool = pool
        self._clock = clock
        self._schema = schema
        self._logger = logger
        self._was_write_lost = False

    async def open(self) -> bool:
        def prepare(sql: Sql) -> bool:
            self._create(sql)
            self._reject_older_releases(sql)
            for name, statements in _UPGRADES.items():
                index = f'"{self._schema}".{name}'
                if sql.rows("SELECT 1 WHERE to_regclass(:index) IS NULL", index=index):
                    run_all([each.format_map(_TYPES) for each in statements], sql)
            # The catalogue is never replaced without the index, because both are in the
            # same database.
            return read_state(sql).has_older_rows

        return await self.write(prepare)

    def _create(self, sql: Sql) -> None:
        if sql.rows(
            "SELECT 1 FROM pg_tables WHERE schemaname = :schema AND tablename = :name",
            schema=self._schema,
            name="search_state",
        ):
            return
        _drop(sql)
        for name, columns in TABLES.items():
            sql.rows(f"CREATE TABLE {name} ({columns.format_map(_TYPES)})")
        for index in (*INDEXES, _OPTION_LINES):
            sql.rows(f"CREATE {index}")
        sql.rows(
            "DO $$ BEGIN CREATE EXTENSION IF NOT EXISTS pg_trgm"
            f' SCHEMA "{self._schema}"; EXCEPTION WHEN OTHERS THEN NULL; END $$'
        )
        usable = sql.rows(
            "SELECT extnamespace::regnamespace::text FROM pg_extension"
            " WHERE extname = 'pg_trgm' AND has_schema_privilege(extnamespace, 'USAGE')"
        )
        if not usable:
            self._logger.warn(
                "the extension pg_trgm cannot be created, so searching a large"
                " catalogue is slow; see {section}",
                section=cite_manual("operator/postgresql", "Search"),
            )
            return
        for column in ("title", "words"):
            sql.rows(
                f"CREATE INDEX search_by_{column} ON search_texts"
                f" USING gin ({column} {usable[0][0]}.gin_trgm_ops)"
            )

    def _reject_older_releases(self, sql: Sql) -> None:
        """Create a trigger that rejects index updates from releases that are too old.

        Such a release would index items without their newer fields. Every change to the
        index also writes the table ``search_state``, so a trigger there is enough.
        """
        if not sql.rows(
            "SELECT 1 FROM pg_trigger WHERE tgrelid = to_regclass(:state)"
            " AND tgname = 'reject_older_release'",
            state=f'"{self._schema}".search_state',
        ):
            sql.rows(
                "CREATE TRIGGER reject_older_release BEFORE INSERT OR UPDATE"
                " ON search_state FOR EACH STATEMENT"
                f' EXECUTE FUNCTION "{self._schema}".reject_older_release()'
            )

    async def read[T](self, job: Callable[[Sql], T]) -> T:
        return await self._run(BEGIN_READ, job)

    async def write[T](self, job: Callable[[Sql], T]) -> T:
        def locked(sql: Sql) -> T:
            sql.write("SELECT pg_advisory_xact_lock(?)", [(_LOCK_ID,)])
            return job(sql)

        return await self._run(BEGIN_WRITE, locked)

    async def discard(self) -> None:
        await self.write(_drop)

    def close(self) -> None:
        """Do nothing, because the connections belong to the pool."""

    async def _run[T](self, begin: bytes, job: Callable[[Sql], T]) -> T:
        def body(transaction: Transaction) -> T:
            transaction.queue(_SETTINGS.encode())
            if begin == BEGIN_WRITE:
                if self._was_write_lost:
                    # A slow host may compute a large update for longer than the usual
                    # timeout, and would then be rolled back at every attempt.
                    transaction.queue(_ALLOW_LONG_PAUSES)
                return job(_Sql(transaction, self._schema))
            transaction.queue(_SETTINGS_FOR_READS)
            return job(_Sql(transaction, self._schema, SEARCH_SECONDS_MAX))

        async def run(connection: DatabaseConnection) -> T:
            return await Transaction(begin).run(connection, body)

        try:
            if begin == BEGIN_READ:
                return await self._read_despite_stall(run)
            return await self._write_and_note_loss(run)
        except _DAMAGE as error:
            raise IndexDamaged(str(error).partition("\n")[0]) from None
        except (DatabaseLost, OperationalError) as error:
            if begin == BEGIN_READ and isinstance(error, errors.QueryCanceled):
                raise too_much_work() from None
            raise ApiError(
                "unavailable", "the search index cannot be reached: try again"
            ) from None

    async def _write_and_note_loss[T](self, job: Job[T]) -> T:
        """Run a write, and remember whether it lost its connection."""
        try:
            result = await self._pool.run(job, writes=True)
        except DatabaseLost:
            self._was_write_lost = True
            raise
        self._was_write_lost = False
        return result

    async def _read_despite_stall[T](self, job: Job[T]) -> T:
        """Run a read, and repeat it once if it fails before its time is up.

        PostgreSQL counts a stall of this process towards the time limit, and closes the
        connection during a long one.
        """
        started_at = self._clock.seconds()
        try:
            return await self._pool.run(job, writes=False)
        except DatabaseLost, errors.QueryCanceled:
            if self._clock.seconds() - started_at > SEARCH_SECONDS_MAX / 2:
                raise
        return await self._pool.run(job, writes=False)


def _drop(sql: Sql) -> None:
    sql.rows(f"DROP TABLE IF EXISTS {', '.join(TABLES)}")


def _listed_items(category: str) -> str:
    """Return a query for all variants of the products in a category's list."""
    return (
        "SELECT i.number FROM search_products p JOIN search_items i"
        f" ON i.product = p.number WHERE p.list = {list_number(category)}"
    )


class _Sql:
    """Implements :class:`~cartnet.shop.search.schema.Sql`.

    :param seconds: The limit on the time of all queries together.
    """

    indexes_options = True

    def __init__(
        self, transaction: Transaction, schema: str, seconds: float | None = None
    ) -> None:
        self._seconds = seconds
        self._transaction = transaction
        self._schema = schema

    def _translate(self, statement: str) -> str:
        return (
            _TABLE.sub(rf'"{self._schema}".\g<0>', statement)
            .replace("instr(", "strpos(")
            .replace("group_concat(number)", "string_agg(number::text, ',')")
        )

    def rows(self, statement: str, /, **values: Any) -> list[Any]:
        numbers: dict[str, int] = {}

        def number(match: re.Match[str]) -> str:
            at = numbers.setdefault(match[2], len(numbers) + 1)
            return f"= ANY(${at})" if match[1] else f"${at}"

        # The best plan depends on the values, and there are many statements.
        sql = Unprepared(_NAMED.sub(number, self._translate(statement)).encode())
        parameters = tuple(values[name] for name in numbers)
        if self._seconds is not None:
            self._transaction.queue(_LIMIT_NEXT_STATEMENT, (self._seconds,))
        return self._transaction.rows(self._transaction.queue(sql, parameters))

    def write(self, statement: str, rows: Sequence[Sequence[Any]], /) -> None:
        numbers = count(1)
        sql = re.sub(r"\?", lambda _: f"${next(numbers)}", self._translate(statement))
        for row in rows:
            self._transaction.queue(sql.encode(), tuple(row))

    def index_texts(self, removed: dict[int, Text], added: dict[int, Text], /) -> None:
        """Refresh the planner's statistics each time that the index doubles in size.

        Autovacuum would refresh them only minutes later. Nothing else needs doing here,
        because PostgreSQL updates the trigram index itself.
        """
        if len(added) > len(removed):
            before = read_state(self).items
            after = before + len(added) - len(removed)
            if after > 1_000 and after.bit_length() > before.bit_length():
                self.write(f"ANALYZE {', '.join(TABLES)}", [()])

    def candidates(self, *wanted: Sequence[Text]) -> tuple[str, dict[str, Any]]:
        """Return a query, and its parameters, for the texts with the wanted words."""
        match wanted:
            case [[only]] if only.category and not (only.title or only.words):
                return _listed_items(only.category), {}  # No text needs to be read.
        names: dict[str, str] = {}

        def contains(text: Text) -> str:
            conditions = ["TRUE"]
            if text.category:
                conditions.append(f"number IN ({_listed_items(text.category)})")
            for column, words in (("title", text.title), ("words", text.words)):
                for word in words.split():
                    like = "%" + _LIKE_SPECIAL.sub(r"\\\g<0>", word) + "%"
                    name = names.setdefault(like, f"like{len(names)}")
                    conditions.append(f"{column} LIKE :{name}")
                    if text.is_whole:
                        whole = f"(^|{BOUNDARY}){word_expression(word)}($|{BOUNDARY})"
                        name = names.setdefault(whole, f"like{len(names)}")
                        conditions.append(f"{column} ~ :{name}")
            return " AND ".join(conditions)

        where = " AND ".join(f"({' OR '.join(map(contains, each))})" for each in wanted)
        values = {name: like for like, name in names.items()}
        return f"SELECT number FROM search_texts WHERE {where}", values

    def has_line(self, text: str, lines: Sequence[str], /) -> str:
        return f"string_to_array({text}, chr(10)) && ARRAY[{', '.join(lines)}]::text[]"

    def matches(self, text: str, expression: str, /) -> str:
        return f"({text}) ~ {expression}"
