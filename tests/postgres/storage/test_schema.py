"""Creating the tables, and migrating them while older processes keep running."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import Any

import psycopg
import pytest

from cartnet.base import versions
from cartnet.postgres import schema
from cartnet.postgres.dialect import translate
from cartnet.replication.cluster.topology import Topology, group_of_addresses
from cartnet.shop.orders.tables import OrderRow
from tests.postgres.server import Server
from tests.postgres.shop import BY_HAND
from tests.system.conditions import eventually

TOPOLOGY = Topology(
    "shop",
    (
        group_of_addresses("lb", "balancer", ("127.0.0.1:1",)),
        group_of_addresses("s1", "shard", ("127.0.0.1:2",)),
        group_of_addresses("it", "inventory", ("127.0.0.1:3",)),
    ),
)

COLUMNS = """
SELECT table_schema, table_name, column_name, data_type FROM information_schema.columns
WHERE table_schema IN ('lb', 's1', 'it') ORDER BY 1, 2, 3
"""


INDEXES = """
SELECT schemaname, tablename, indexdef FROM pg_indexes
WHERE schemaname IN ('lb', 's1', 'it') ORDER BY 1, 2, 3
"""

VERSION_3_SCHEMA = Path(__file__).with_name("version_3.sql")


@pytest.fixture
def connection(engine: str) -> Any:
    with psycopg.connect(engine, autocommit=True, options=BY_HAND) as connection:
        schema.create(TOPOLOGY, connection)
        yield connection


@pytest.mark.standard
def test_migration_is_backwards_compatible(
    connection: Any, server: Server, engine: str
) -> None:
    """Rows are kept, and only the previous release can still write them."""
    write = (
        "INSERT INTO s1.orders (log_index, order_id, username) VALUES (%s, 's', 'a')"
    )
    read = "SELECT log_index, username FROM s1.orders ORDER BY 1"
    with psycopg.connect(
        server.database(f"{engine.rpartition('/')[2]}-older"), autocommit=True
    ) as older:
        older.execute(VERSION_3_SCHEMA.read_bytes())
        older.execute(write, (7,), prepare=True)
        assert older.execute(read, prepare=True).fetchall() == [(7, "a")]

        schema.create(TOPOLOGY, older)

        for listing in (COLUMNS, INDEXES):
            now = connection.execute(listing).fetchall()
            assert older.execute(listing).fetchall() == now
        with pytest.raises(psycopg.Error, match=f"version {versions.OLDEST_SERVED},"):
            older.execute(write, (8,), prepare=True)
        older.execute(f"SET cartnet.format_version = {versions.OLDEST_SERVED}")
        older.execute(write, (8,), prepare=True)
        assert older.execute(read, prepare=True).fetchall() == [(7, "a"), (8, "a")]
        orders = older.execute(translate("SELECT * FROM orders", "s1")).fetchall()
        assert [OrderRow(*row) for row in orders] == [
            OrderRow(7, "s", "a"),
            OrderRow(8, "s", "a"),
        ]
        versions_now = older.execute("SELECT version FROM s1.machine").fetchall()
        assert versions_now == [(versions.NEWEST,)]


@pytest.mark.standard
def test_migration_turns_withdrawal_holds_on(connection: Any) -> None:
    connection.execute("ALTER TABLE it.settings DROP COLUMN withdrawal_holds")
    connection.execute("UPDATE it.machine SET version = %s", [versions.V14])
    connection.execute(
        "INSERT INTO it.settings (id, version, settings) VALUES (1, 1, '{}')"
    )

    schema.create(TOPOLOGY, connection)

    holds = connection.execute("SELECT withdrawal_holds FROM it.settings").fetchall()
    assert holds == [(1,)]


def test_shop_that_has_shut_out_this_release_is_refused(
    connection: psycopg.Connection[Any],
) -> None:
    later = versions.NEWEST + 1
    connection.execute(f"SET cartnet.format_version = {later}")
    connection.execute("UPDATE it.machine SET version = %s", [later])
    schema.create(TOPOLOGY, connection)  # A rolling upgrade is under way.

    connection.execute("UPDATE it.machine SET minimum_version = %s", [later])
    with pytest.raises(schema.NewerShop, match="install the release"):
        schema.create(TOPOLOGY, connection)


@pytest.mark.parametrize("is_migration", [False, True])
def test_processes_start_together(is_migration: bool, engine: str) -> None:
    def start(_: int) -> list[Any]:
        with psycopg.connect(engine, autocommit=True) as connection:
            schema.create(TOPOLOGY, connection)
            return connection.execute("SELECT version FROM it.machine").fetchall()

    if is_migration:
        with psycopg.connect(engine, autocommit=True) as older:
            older.execute(VERSION_3_SCHEMA.read_bytes())
    with ThreadPoolExecutor(4) as threads:
        assert list(threads.map(start, range(4))) == [[(versions.NEWEST,)]] * 4


def test_migration_keeps_its_progress_when_a_stall_rolls_a_step_back(
    engine: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    read_version = schema._version
    with psycopg.connect(engine, autocommit=True) as other:
        other.execute(VERSION_3_SCHEMA.read_bytes())
        columns = other.execute(COLUMNS).fetchall()

        def stall_after_a_change(connection: Any, group: Any) -> int:
            if other.execute(COLUMNS).fetchall() != columns:
                query = "SELECT 1 FROM pg_stat_activity WHERE pid = %s"
                pid = (connection.info.backend_pid,)
                eventually(lambda: not other.execute(query, pid).fetchall(), "its end")
            return read_version(connection, group)

        with (
            monkeypatch.context() as patched,
            closing(psycopg.connect(engine, autocommit=True)) as stalled,
        ):
            patched.setattr(schema, "_version", stall_after_a_change)
            with pytest.raises(psycopg.Error):
                schema.create(TOPOLOGY, stalled)

        assert other.execute(COLUMNS).fetchall() != columns
        schema.create(TOPOLOGY, other)
        assert schema.check(TOPOLOGY, other) == versions.NEWEST


def test_interrupted_creation_is_resumed(connection: Any) -> None:
    """Some databases keep the tables that a failed transaction created."""
    columns = connection.execute(COLUMNS).fetchall()
    connection.execute("DELETE FROM it.machine; DROP TABLE it.takings")
    schema.create(TOPOLOGY, connection)
    assert connection.execute(COLUMNS).fetchall() == columns
    schema.create(TOPOLOGY, connection)
    rows = "SELECT count(*) FROM it.machine, it.counters"
    assert connection.execute(rows).fetchone() == (1,)


def test_creation_interrupted_between_shards_is_resumed(connection: Any) -> None:
    """Until the inventory exists, a missing shard is created rather than rejected."""
    lb, _, it = TOPOLOGY.groups
    s2 = group_of_addresses("s2", "shard", ("127.0.0.1:4",))
    connection.execute("DROP SCHEMA it CASCADE")
    schema.create(Topology("shop", (lb, *TOPOLOGY.shards, s2, it)), connection)
    made = "SELECT to_regclass('s2.accounts'), to_regclass('it.items')"
    assert None not in connection.execute(made).fetchone()


def test_other_shards_are_refused(connection: Any) -> None:
    """With other shards, some customers could not be served by every process."""
    lb, _, it = TOPOLOGY.groups
    s2 = group_of_addresses("s2", "shard", ("127.0.0.1:4",))
    for groups in ((lb, *TOPOLOGY.shards, s2, it), (lb, s2, it)):
        with pytest.raises(
            schema.ShardMismatch, match="the database has the shards s1, but"
        ):
            schema.create(Topology("shop", groups), connection)
    assert connection.execute(COLUMNS.replace("'s1'", "'s2'")).fetchall()
    assert not connection.execute("SELECT to_regclass('s2.accounts')").fetchone()[0]


@pytest.mark.parametrize("lost", ["lb", "s1", "it", "lb, it"])
def test_lost_schema_is_not_created_again(connection: Any, lost: str) -> None:
    """The shop would open with no accounts, no orders, or the demo's stock."""
    connection.execute(
        "INSERT INTO s1.orders (log_index, order_id, username) VALUES (7, 's', 'a')"
    )
    connection.execute(f"DROP SCHEMA {lost} CASCADE")
    columns = connection.execute(COLUMNS).fetchall()

    with pytest.raises(schema.LostSchema, match=f"no tables for {lost}, although"):
        schema.create(TOPOLOGY, connection)

    assert connection.execute(COLUMNS).fetchall() == columns
