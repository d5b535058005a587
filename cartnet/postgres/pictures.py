"""The picture store in PostgreSQL: one row for each chunk of a picture."""

from base64 import b64decode, b64encode
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, Final

import psycopg
from twisted.internet.defer import Deferred

from cartnet.base.environment import Environment
from cartnet.base.errors import ApiError
from cartnet.base.timeouts import IterativeSemaphore, with_timeout
from cartnet.postgres.connection import DatabaseLost
from cartnet.postgres.pool import ConnectionPool
from cartnet.postgres.transaction import BEGIN_READ, BEGIN_WRITE, Transaction
from cartnet.replication.cluster.topology import INVENTORY
from cartnet.shop.pictures.names import is_intact
from cartnet.shop.pictures.store import CHUNK_BYTES

PICTURE_TRANSACTIONS_MAX: Final = 3
"""The most PostgreSQL connections that one process uses for pictures at once."""

PICTURE_TRANSACTION_SECONDS_MAX: Final = 30.0
"""The longest wait for PostgreSQL to store or return a picture."""


_TABLE: Final = f'"{INVENTORY}".picture_chunks'

CREATE_TABLE: Final = (
    f'CREATE TABLE IF NOT EXISTS {_TABLE} (name text COLLATE "C", position bigint,'
    " data bytea NOT NULL, PRIMARY KEY (name, position))"
)

_WRITE: Final = (
    f"INSERT INTO {_TABLE} AS old VALUES ($1, $2, decode($3, 'base64'))"
    " ON CONFLICT (name, position) DO UPDATE SET data = excluded.data"
    " WHERE old.data <> excluded.data"
).encode()
_READ: Final = (
    f"SELECT encode(data, 'base64') FROM {_TABLE} WHERE name = $1 AND position = $2"
).encode()
_FIND: Final = (
    f"SELECT name FROM {_TABLE} WHERE name = ANY($1::text[]) AND position = 0"
).encode()


class DatabasePictureStore:
    """Implements :class:`~cartnet.shop.pictures.store.PictureStore`."""

    def __init__(self, pool: ConnectionPool, environment: Environment) -> None:
        self._pool = pool
        self._environment = environment
        self._slots = IterativeSemaphore(PICTURE_TRANSACTIONS_MAX)

    async def put(self, name: str, data: bytes) -> None:
        def write(transaction: Transaction) -> None:
            for position, chunk in _chunks(data):
                values = name, position, b64encode(chunk).decode()
                transaction.rows(transaction.queue(_WRITE, values))

        await self._run(BEGIN_WRITE, write)

    async def has(self, name: str) -> bool:
        return not await self.lacking([name])

    async def get(self, name: str) -> bytes | None:
        def read(transaction: Transaction) -> bytes:
            data = bytearray()
            while rows := transaction.rows(transaction.queue(_READ, (name, len(data)))):
                chunk = b64decode(rows[0][0])
                data += chunk
                if len(chunk) < CHUNK_BYTES:
                    break
            return bytes(data)

        data = await self._run(BEGIN_READ, read)
        return (
            data if await self._environment.in_thread(is_intact, name, data) else None
        )

    async def lacking(self, names: Sequence[str]) -> list[str]:
        rows = await self._run(
            BEGIN_READ, lambda each: each.rows(each.queue(_FIND, (list(names),)))
        )
        found = {name for (name,) in rows}
        return [name for name in names if name not in found]

    async def _run[T](self, begin: bytes, body: Callable[[Transaction], T]) -> T:
        async def attempt() -> T:
            job = partial(Transaction(begin).run, body=body)
            return await self._pool.run(job, writes=begin == BEGIN_WRITE)

        async def run() -> T:
            async with self._slots:
                # PostgreSQL closes the connection if this process stalls.
                with suppress(DatabaseLost):
                    return await attempt()
                return await attempt()

        try:
            return await with_timeout(
                self._environment.clock,
                PICTURE_TRANSACTION_SECONDS_MAX,
                Deferred.fromCoroutine(run()),
                _unavailable,
            )
        except DatabaseLost:
            raise _unavailable() from None
        except psycopg.Error as error:
            raise _unavailable(type(error).__name__) from None


def _unavailable(cause: str = "no response") -> ApiError:
    return ApiError("unavailable", f"the database cannot handle pictures ({cause})")


def _chunks(data: bytes) -> Iterator[tuple[int, bytes]]:
    for position in range(0, len(data), CHUNK_BYTES):
        yield position, data[position : position + CHUNK_BYTES]


class BulkPictures:
    """Blocking access to the pictures within a backup's or a copy's transaction."""

    def __init__(self, connection: psycopg.Connection[Any]) -> None:
        self._connection = connection

    def names(self) -> Iterator[str]:
        """Yield the names of all pictures. Earlier releases' databases have none."""
        exists = self._connection.execute("SELECT to_regclass(%s)", (_TABLE,))
        if exists.fetchone() == (None,):
            return
        query = (
            f"SELECT name FROM {_TABLE} WHERE name > %s AND position = 0"
            " ORDER BY name LIMIT 1000"
        ).encode()
        after = ""
        while rows := self._connection.execute(query, (after,)).fetchall():
            yield from (name for (name,) in rows)
            (after,) = rows[-1]

    def read(self, name: str) -> bytes | None:
        """Return a picture, or None if it is damaged."""
        query = f"SELECT data FROM {_TABLE} WHERE name = %s ORDER BY position"
        rows = self._connection.execute(query.encode(), (name,), binary=True)
        data = b"".join(chunk for (chunk,) in rows)
        return data if is_intact(name, data) else None

    def write(self, pictures: Iterable[tuple[str, bytes]]) -> None:
        """Insert pictures into the picture table, which must be empty."""
        statement = f"COPY {_TABLE} FROM STDIN (FORMAT binary)".encode()
        with self._connection.cursor().copy(statement) as copy:
            copy.set_types(["text", "int8", "bytea"])
            for name, data in pictures:
                for position, chunk in _chunks(data):
                    copy.write_row((name, position, chunk))
