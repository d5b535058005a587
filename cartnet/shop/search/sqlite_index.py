"""The product search index, in an SQLite file beside an inventory replica.

FTS5's own trigram tokenizer cannot find words of one or two characters, which are the
usual ones in Chinese and Japanese. So this module makes the tokens: every run of one to
three characters of each word, each whole word, and each category that contains the
item.
"""

import re
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from functools import cached_property, lru_cache, partial
from operator import add
from pathlib import Path
from typing import Any, Final

import msgspec
from twisted.internet.defer import CancelledError, Deferred, DeferredList, succeed

from cartnet.base.environment import Disk, Worker
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import observe
from cartnet.shop.search.patterns import split_at_boundaries
from cartnet.shop.search.schema import (
    INDEXES,
    TABLES,
    UPGRADES,
    DiskFull,
    IndexDamaged,
    Sql,
    Text,
    read_state,
    run_all,
    too_much_work,
)
from cartnet.shop.search.updates import containing_paths, list_number

_SUFFIX: Final = ".search.db"

SEARCH_INSTRUCTIONS_MAX: Final = 10_000_000
"""The most SQLite instructions that one search may run before it gets ``too_large``."""

INDEX_SPARE_BYTES_MAX: Final = 512 * 1024 * 1024
"""The disk space that a bulk build of the search index leaves free for the replicas. If
less than twice this much is free when the build starts, it leaves half of the free
space.
"""

_WORK_CHECKS: Final = 100
"""The number of times that a search's work is checked before it reaches its limit.

More checks would be slower, because each needs the GIL. Fewer would be less exact,
because a statement that ends before its first check is not counted at all.
"""

_RUN: Final = 3

_TYPES: Final = {
    "key": "INTEGER PRIMARY KEY",
    "integer": "INTEGER NOT NULL",
    "text": "TEXT NOT NULL",
}
_CREATE_TABLES: Final = (
    *(
        f"CREATE TABLE {name} ({columns.format_map(_TYPES)})"
        f"{'' if '{key}' in columns else ' WITHOUT ROWID'}"
        for name, columns in TABLES.items()
    ),
    "CREATE VIRTUAL TABLE search_tokens USING fts5"
    "(tokens, content='', columnsize=0, detail=none, tokenize=ascii)",
)
_CREATE_STATISTICS: Final = (
    # Fixed statistics tell the planner that a list is long, so that it looks products
    # up instead of scanning for them. ANALYZE creates their table, then loads them.
    "ANALYZE sqlite_master",
    "INSERT INTO sqlite_stat1 VALUES"
    " ('search_products', 'search_products', '1000000 1000000 1'),"
    " ('search_products', 'search_by_key', '1000000 1'),"
    " ('search_products', 'search_by_name', '1000000 1000000 1 1 1'),"
    " ('search_products', 'search_by_price', '1000000 1000000 10 1 1'),"
    " ('search_products', 'search_stocked_by_name', '500000 500000 1 1 1'),"
    " ('search_products', 'search_stocked_by_price', '500000 500000 10 1 1')",
    "ANALYZE sqlite_master",
)

_DRAFT_PRAGMAS: Final = (
    # A draft is deleted after any failure, so it needs no journal.
    "journal_mode = OFF",
    # Otherwise SQLite would sort a whole table in memory to create an index.
    "temp_store = FILE",
    # Some libraries would overwrite each dropped table with zeros.
    "secure_delete = OFF",
)

_DIGIT: Final = re.compile("[0-9]")
_LIST: Final = re.compile(r"\bIN (:\w+)")

_AS_LETTERS: Final = {
    code: code + 0xFEE0 for code in range(0x21, 0x7F) if not chr(code).isalnum()
}
"""Maps ASCII punctuation to its full-width forms, which FTS5 treats as letters."""

_DAMAGE: Final = re.compile(
    "malformed|corrupt|not a database|no such (table|column)|disk|unable to open"
    "|vtable constructor|file format|not decode"
)
"""Matches the errors of a query that are the fault of the file, not of the query."""

_FULL: Final = re.compile("disk is full|disk I/O error")


def index_path(database: Path) -> Path:
    """Return the path of the index that belongs to a replica's database."""
    return database.with_name(database.name.removesuffix(".db") + _SUFFIX)


def draft_path(index: Path) -> Path:
    """Return the path at which an index's replacement is built."""
    return index.with_name(f"{index.name.removesuffix(_SUFFIX)}.new{_SUFFIX}")


def is_index(path: Path) -> bool:
    """Return whether a database file is a search index, and not a replica's."""
    return path.name.endswith(_SUFFIX)


class SqliteIndex:
    """Implements :class:`~cartnet.shop.search.schema.Index`.

    One thread writes and another reads, so updates do not delay searches.
    """

    def __init__(self, disk: Disk, path: Path) -> None:
        self._disk = disk
        self._path = path
        self._writer: Worker | None = None
        self._reader: Worker | None = None
        # The reads that wait while the file is being replaced.
        self._held: list[Deferred[None]] | None = None
        self.draft = _Draft(disk, draft_path(path), self)

    async def open(self) -> bool:
        if self._writer is None:
            self._writer = self._disk.open(self._path, read_only=False)
        if self._reader is None:
            self._reader = self._disk.open(self._path, read_only=True)
        await _run(self._writer, _create, writes=True)
        # A stop or a crash may have left a draft. Searches need not wait for this.
        self.remove_draft()
        return True

    async def read[T](self, job: Callable[[Sql], T]) -> T:
        if self._held is not None:
            self._held.append(Deferred())
            await self._held[-1]
        return await _run(self._reader, partial(_read, job), writes=False)

    async def write[T](self, job: Callable[[Sql], T]) -> T:
        if not self._disk.exists(self._path):
            raise IndexDamaged("its file was deleted")
        return await _run(self._writer, partial(_transact, job), writes=True)

    def remove_draft(self) -> Deferred[Any]:
        """Try to delete the draft, which is an unfinished replacement for the index.

        Deleting can be slow, so it is done in the writer's thread.
        """
        path = draft_path(self._path)
        if self._writer is None or not self._disk.exists(path):
            return succeed(None)
        return _ignore_errors([self._writer.run(lambda _: self._disk.remove(path))])

    async def replace_file(self, rename: Callable[[Path], Awaitable[None]]) -> None:
        """Close the index, call ``rename`` to replace its file, and reopen it."""
        self._held = []
        try:
            # The writer closes last, because only it can merge the WAL into the file.
            reader, self._reader = self._reader, None
            await _close(reader)
            await self._close()
            try:
                await rename(self._path)
            except IndexDamaged:
                await self.open()
                raise
            await self.open()
        except Exception:
            self._release_reads()
            raise
        self._release_reads()

    def _release_reads(self) -> None:
        held, self._held = self._held or [], None
        for read in held:
            if not read.called:
                read.callback(None)

    async def discard(self) -> None:
        await self.draft.close()
        await self._close()
        self._disk.remove(self._path)
        with suppress(OSError):
            self._disk.remove(draft_path(self._path))

    def close(self) -> None:
        for worker in (self._reader, self._writer):
            if worker is not None:
                worker.interrupt()
        self._close()
        self.draft.close()

    def _close(self) -> Deferred[Any]:
        workers = self._reader, self._writer
        self._reader = self._writer = None
        return _close(*workers)


class _Draft:
    """Implements :class:`~cartnet.shop.search.schema.Draft`, with its own thread."""

    def __init__(self, disk: Disk, path: Path, index: SqliteIndex) -> None:
        self._disk = disk
        self._path = path
        self._index = index
        self._worker: Worker | None = None
        self._spare_bytes = 0

    async def create(self) -> None:
        def configure(connection: Any) -> None:
            for pragma in _DRAFT_PRAGMAS:
                connection.cursor().execute(f"PRAGMA {pragma}").fetchall()
            free = self._disk.free_bytes(self._path.parent)
            self._spare_bytes = min(free // 2, INDEX_SPARE_BYTES_MAX)

        await self.discard()
        self._worker = self._disk.open_scratch(self._path)
        await _run(self._worker, configure, writes=True)
        await self.write(partial(run_all, _CREATE_TABLES))

    async def write[T](self, job: Callable[[Sql], T], *, sync: bool = False) -> T:
        def run(connection: Any) -> T:
            level = "FULL" if sync else "OFF"
            connection.cursor().execute(f"PRAGMA synchronous = {level}")
            room = self._disk.free_bytes(self._path.parent) - self._spare_bytes
            _limit_growth(connection, room)
            return _transact(job, connection)

        return await _run(self._worker, run, writes=True)

    async def install(self) -> None:
        async def rename(target: Path) -> None:
            def run(connection: Any) -> None:
                # A simulated disk reuses this connection for the index, so turn the
                # journal back on to allow rollbacks.
                connection.cursor().execute("PRAGMA journal_mode = MEMORY").fetchall()
                # Do not rename after a stop, because a restarted replica may be using
                # both paths.
                if self._worker is not None:
                    self._disk.replace(self._path, target)

            try:
                await _run(self._worker, run, writes=True)
            except IndexDamaged:
                await self.close()
                raise
            await self.close()

        await self.write(partial(run_all, _CREATE_STATISTICS), sync=True)
        await self._index.replace_file(rename)

    async def discard(self) -> None:
        await self.close()
        await self._index.remove_draft()

    def close(self) -> Deferred[Any]:
        """Interrupt the running statement, and close the file."""
        worker, self._worker = self._worker, None
        if worker is not None:
            worker.interrupt()
        return _close(worker)


async def _run[T](worker: Worker | None, job: Callable[[Any], T], *, writes: bool) -> T:
    if worker is None:
        raise ApiError("unavailable", "the search index is closed: try again")
    try:
        result: T = await worker.run(job)
    except ApiError, CancelledError, IndexDamaged:
        raise
    except Exception as error:
        if writes and _FULL.search(str(error)):
            # A full disk is not damage. A bulk build then gives up its space to the
            # replica.
            raise DiskFull(str(error)) from error
        if writes or _DAMAGE.search(str(error)):
            raise IndexDamaged(str(error)) from error
        raise
    return result


def _close(*workers: Worker | None) -> Deferred[Any]:
    return _ignore_errors([each.close() for each in workers if each is not None])


def _ignore_errors(jobs: list[Deferred[Any]]) -> Deferred[Any]:
    """Wait for the jobs, ignoring their errors.

    Cancelling the returned Deferred ends the wait, but does not cancel the jobs.
    """
    return observe(DeferredList(jobs, consumeErrors=True))


def _limit_growth(connection: Any, room: int) -> None:
    """Make SQLite report a full disk before the file grows by over ``room`` bytes."""
    cursor = connection.cursor()
    ((pages,),) = cursor.execute("PRAGMA page_count").fetchall()
    ((page_bytes,),) = cursor.execute("PRAGMA page_size").fetchall()
    limit = min(max(1, pages + room // page_bytes), 2**30)
    cursor.execute(f"PRAGMA max_page_count = {limit}").fetchall()


def _create(connection: Any) -> None:
    def create(sql: Sql) -> None:
        if not sql.rows("SELECT 1 FROM sqlite_master"):
            indexes = [f"CREATE {index}" for index in INDEXES]
            run_all([*_CREATE_TABLES, *indexes, *_CREATE_STATISTICS], sql)
        for index, statements in UPGRADES.items():
            if not sql.rows("SELECT 1 FROM sqlite_master WHERE name = :n", n=index):
                run_all([each.format_map(_TYPES) for each in statements], sql)

    # A power cut may lose the last changes. The indexer then applies them again.
    connection.cursor().execute("PRAGMA synchronous = NORMAL")
    _transact(create, connection)


def _read[T](job: Callable[[Sql], T], connection: Any) -> T:
    """Run a job with a limit on its work, which does not depend on any clock."""
    checks = 0

    def is_over_limit() -> bool:
        nonlocal checks
        checks += 1
        return checks >= _WORK_CHECKS

    def limited(sql: Sql) -> T:
        interval = SEARCH_INSTRUCTIONS_MAX // _WORK_CHECKS
        connection.set_progress_handler(is_over_limit, interval)
        try:
            return job(sql)
        except Exception:
            if checks >= _WORK_CHECKS:
                raise too_much_work() from None
            raise
        finally:
            connection.set_progress_handler(None, 0)

    return _transact(limited, connection)


def _transact[T](job: Callable[[Sql], T], connection: Any) -> T:
    cursor = connection.cursor()
    cursor.execute("BEGIN")
    try:
        result = job(_Sql(cursor))
        cursor.execute("COMMIT")
    except Exception:
        with suppress(Exception):  # Some errors end the transaction themselves.
            cursor.execute("ROLLBACK")
        raise
    return result


class _Sql:
    """Implements :class:`~cartnet.shop.search.schema.Sql`."""

    indexes_options = False

    def __init__(self, cursor: Any) -> None:
        self._cursor = cursor

    def rows(self, statement: str, /, **values: Any) -> list[Any]:
        for name, value in values.items():
            if isinstance(value, list):
                values[name] = msgspec.json.encode(value).decode()
        statement = _LIST.sub(r"IN (SELECT value FROM json_each(\1))", statement)
        rows: list[Any] = self._cursor.execute(statement, values).fetchall()
        return rows

    def write(self, statement: str, rows: Sequence[Sequence[Any]], /) -> None:
        if rows:
            self._cursor.executemany(statement, rows)

    def index_texts(self, removed: dict[int, Text], added: dict[int, Text], /) -> None:
        # Write in order of row number, because FTS5 starts a new segment whenever the
        # numbers stop ascending.
        self.write(
            "INSERT INTO search_tokens (search_tokens, rowid, tokens)"
            " VALUES ('delete', ?, CAST(? AS TEXT))",
            [(number, _tokens(removed[number])) for number in sorted(removed)],
        )
        self.write(
            "INSERT INTO search_tokens (rowid, tokens) VALUES (?, CAST(? AS TEXT))",
            [(number, _tokens(added[number])) for number in sorted(added)],
        )

    def candidates(self, *wanted: Sequence[Text]) -> tuple[str, dict[str, Any]]:
        alternatives = (" OR ".join(map(self._token_query, texts)) for texts in wanted)
        return (
            "SELECT rowid AS number FROM search_tokens(:tokens)",
            {"tokens": " AND ".join(f"({each})" for each in alternatives)},
        )

    def has_line(self, text: str, lines: Sequence[str], /) -> str:
        tests = (f"instr({text}, '\n' || {line} || '\n') > 0" for line in lines)
        return f"({' OR '.join(tests)})"

    def matches(self, text: str, expression: str, /) -> str:
        return f"({text}) GLOB '*' || {expression} || '*'"

    def _token_query(self, wanted: Text) -> str:
        is_whole = wanted.is_whole and self._has_whole_word_tokens
        tokenize = _whole_word_tokens if is_whole else _longest_runs
        tokens = [
            prefix + token
            for prefix, words in (("title", wanted.title), ("", wanted.words))
            for word in words.split()
            for token in tokenize(word)
        ]
        if wanted.category:
            tokens.append(_category_token(wanted.category))
        return " ".join(f'"{token}"' for token in dict.fromkeys(tokens))

    @cached_property
    def _has_whole_word_tokens(self) -> bool:
        """False for release 0.7.0's index, which answers until it is replaced."""
        return read_state(self).text_version > 0


def _longest_runs(word: str) -> list[str]:
    letters = word.translate(_AS_LETTERS)
    return [letters[at : at + _RUN] for at in range(max(1, len(word) - _RUN + 1))]


def _whole_word_tokens(word: str) -> list[str]:
    return [f"word{each}" for each in split_at_boundaries(word)]


def _tokens(text: Text) -> bytes:
    """Return an item's tokens in UTF-8, in which they are cached and stored."""
    title = _runs(text.title)
    return b" ".join(
        (
            title and b"title" + title.replace(b" ", b" title"),
            _runs(text.words),
            _category_tokens(text.category),
        )
    )


def _runs(text: str) -> bytes:
    return b" ".join(map(_RUNS.__getitem__, text.split()))


class _Runs(dict[str, bytes]):
    """Caches words' tokens. To limit memory, it keeps only some short words."""

    def __missing__(self, word: str) -> bytes:
        letters = word if word.isalnum() else word.translate(_AS_LETTERS)
        pairs = list(map(add, letters, letters[1:], strict=False))
        triples = map(add, pairs, letters[2:], strict=False)
        runs = " ".join(
            [*letters, *pairs, *triples, *_whole_word_tokens(word)]
        ).encode()
        # A longer word with a digit is usually an id, which no other item has.
        if len(word) <= 4 or (len(word) <= 16 and not _DIGIT.search(word)):
            if len(self) >= 20_000:
                self.clear()
            self[word] = runs
        return runs


_RUNS: Final = _Runs()


@lru_cache(2_000)
def _category_tokens(category: str) -> bytes:
    return " ".join(map(_category_token, containing_paths(category))).encode()


def _category_token(path: str) -> str:
    return f"category{list_number(path)}"
