"""Tests for ``cartnet copy``, using replica files that are built without a cluster."""

import os
import shutil
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

import msgspec
import psycopg
import pytest

from cartnet.ops.errors import ToolError
from cartnet.postgres import schema
from cartnet.replication.cluster.topology import Group, Topology
from cartnet.replication.objects.commands import TimestampedCommand
from cartnet.replication.objects.layout import TABLES
from cartnet.replication.objects.tables import Tables
from cartnet.replication.storage.lock import FileLock
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.catalogue.commands import (
    AddImportItems,
    BeginImport,
    ChangeItem,
    CommitImport,
    RemoveItem,
    SetStock,
    StagedItem,
)
from cartnet.shop.catalogue.rules import list_page
from cartnet.shop.checkout.commands import BeginCheckout, FinishCheckout
from cartnet.shop.shards.commands import SetShardState
from cartnet.shop.shards.tables import State
from cartnet.shop.visits.commands import RecordVisits
from cartnet.tools.backup import backup, restore
from cartnet.tools.backup import database as bulk_copy
from cartnet.tools.main import main
from cartnet.verification.offline import check
from tests.postgres.copied_shop import CopiedShop
from tests.replication.storage.doubles import sqlite
from tests.system.clusters import free_ports
from tests.tools.backup.shops import take_dans_name
from tests.verification.offline.cluster_files import ADDED_SHARD, topology
from tests.verification.offline.trade import add_trade


def interrupt() -> None:
    raise KeyboardInterrupt


def digests(data: Path, replica: str) -> dict[str, int]:
    """Return a digest of each of the shop's tables in a replica's file."""
    with closing(sqlite.connect(data / f"{replica}.db")) as file:
        names = file.execute("SELECT name FROM sqlite_master").fetchall()
        return {
            name: sum(map(TABLES[name].hash, file.execute(f"SELECT * FROM {name}")))
            for (name,) in names
            if name in TABLES
        }


# --- contents of the copy ------------------------------------------------------------


def test_database_backup_restores_into_either_engine(
    shop: CopiedShop, tmp_path: Path
) -> None:
    """A backup of a database can be restored into files or into a database."""
    shop.files.close()
    shop.copy()
    database = replace(shop.source, engine=shop.engine)
    file = tmp_path / "shop.backup"

    backup.run(database, file, print, print, credentials=True)
    made = restore.restore(shop.target, file, print, os.urandom, 2_000_000)
    shop.sql("DROP SCHEMA lb, s1, s2, it CASCADE")
    again = restore.restore(database, file, print, os.urandom, 2_000_000)

    assert made == again
    assert made.startswith("3 users, 3 items, 7 orders\n")
    report = check.run(shop.target, print)
    assert report.clean, "\n".join(report.lines())
    shop.target = replace(shop.target, data=tmp_path / "third")
    assert shop.copy_back() == made.splitlines()[0]


def test_extra_categories_survive_copies_and_a_restore(shop: CopiedShop) -> None:
    """Item A has them in its row, and item B in an import that is not merged yet."""
    inventory, paths = shop.files.groups["it"], ("Men > Tops", "Été")
    for group in shop.files.groups.values():
        group.append(b'{"upgrade":9,"required":true}')
    staged = StagedItem("B", extra_categories=paths)
    for command in (
        ChangeItem(None, None, "A", None, None, None, extra_categories=paths),
        BeginImport(None, None, "job", False),
        AddImportItems(None, None, "job", 0, (staged,)),
        CommitImport(None, None, "job", 1),
    ):
        inventory.propose(command)
    shop.files.close()
    database = replace(shop.source, engine=shop.engine)
    file = shop.source.data / "shop.backup"

    shop.copy()
    backup.run(database, file, print, print, credentials=True)
    shop.sql("DROP SCHEMA lb, s1, s2, it CASCADE")
    restore.restore(database, file, print, os.urandom, 2_000_000)
    shop.copy_back()

    with closing(sqlite.connect(shop.target.data / "it0.db")) as copied:
        page = list_page(Tables(copied.cursor()), None, 1_000_000)
    assert [item.extra_categories for item in page.items] == [paths, paths, None]


def test_visits_survive_copies_and_restores_on_both_engines(shop: CopiedShop) -> None:
    for group in shop.files.groups.values():
        group.append(b'{"upgrade":14,"required":true}')
    day, counts = "1970-01-01", (("direct", "", "", 3, True), ("é", "b", "c", 1, False))
    shop.files.groups["it"].propose(RecordVisits("a", 7, day, counts))
    shop.files.close()
    database = replace(shop.source, engine=shop.engine)
    restored = replace(shop.source, data=shop.source.data.with_name("restored"))
    first, second = shop.source.data / "1.backup", shop.source.data / "2.backup"

    backup.run(shop.source, first, print, print, credentials=True, files=True)
    restore.restore(database, first, print, os.urandom, 2_000_000)
    backup.run(database, second, print, print, credentials=True)
    restore.restore(restored, second, print, os.urandom, 2_000_000)
    shop.sql("DROP SCHEMA lb, s1, s2, it CASCADE")
    shop.source = restored
    shop.copy()
    shop.copy_back()

    with closing(sqlite.connect(shop.target.data / "it0.db")) as copied:
        rows = sorted(copied.execute("SELECT * FROM visit_counts"))
        writers = list(copied.execute("SELECT * FROM visit_writers"))
    assert (rows, writers) == ([(day, *each) for each in counts], [("a", 7, day)])


@pytest.mark.parametrize("is_committed", [False, True])
def test_round_trip_during_an_import(shop: CopiedShop, is_committed: bool) -> None:
    """A job is copied as it is, and only a committed one changes the count."""
    shop.files.shut_out_older_releases()
    (shop.files.begin_merge if is_committed else shop.files.begin_import)(replace=True)
    shop.files.close()
    summary = f"3 users, {302 if is_committed else 3} items, 7 orders"

    assert shop.copy().startswith(summary)
    assert shop.copy_back() == summary

    report = check.run(shop.target, print)
    assert report.clean, "\n".join(report.lines())
    before, after = (digests(each.data, "it0") for each in (shop.source, shop.target))
    assert before["import_jobs"] == after["import_jobs"]


@pytest.mark.parametrize(("state", "users"), [("open", 4), ("lost", 3)])
def test_added_shard(shop: CopiedShop, state: State, users: int) -> None:
    """A shard of the map is copied, or becomes empty if it is lost. The map is not."""
    shop.files.add_shard()
    shop.files.groups["lb"].propose(SetShardState("s3", state))
    shop.files.close()
    file = shop.source.data / "shop.backup"
    backup.run(shop.source, file, print, print, credentials=True, files=True)
    database = replace(shop.source, engine=shop.engine)

    copied = shop.copy()

    assert copied.startswith(f"{users} users")
    assert "needs the section [shard:s3]" in copied
    assert ("declared lost" in copied) == (state == "lost")
    assert not shop.sql("SELECT * FROM lb.shards")
    with pytest.raises(ToolError, match=r"lacks \[shard:s3\]"):
        shop.copy_back()

    shop.sql("DROP SCHEMA lb, s1, s2, s3, it CASCADE")
    groups = [replace(each, members=()) for each in (*topology().groups, ADDED_SHARD)]
    fewer = replace(database, topology=Topology("demo", tuple(groups[:-1])))
    with pytest.raises(ToolError, match=r"lacks \[shard:s3\]"):
        restore.restore(fewer, file, print, os.urandom, 2_000_000)
    groups.append(Group("s4", "shard", ()))
    more = replace(database, topology=Topology("demo", tuple(groups)))
    restored = restore.restore(more, file, print, os.urandom, 2_000_000)
    assert restored.startswith(f"{users} users")
    assert shop.sql("SELECT COUNT(group_id) FROM s4.machine") == [(1,)]
    assert not shop.sql("SELECT * FROM lb.shards")


@pytest.mark.parametrize("state", ["joining", "open"])
def test_name_that_two_shards_have_held(shop: CopiedShop, state: State) -> None:
    """Only the new account is copied, and the old shard accepts sign-ups."""
    take_dans_name(shop.files, state)
    shop.files.close()

    assert shop.copy().startswith("4 users, 3 items, 9 orders")

    assert not shop.sql("SELECT * FROM s3.accounts")
    assert shop.sql("SELECT DISTINCT username FROM s3.orders") == [("~dan~1",)]
    assert not shop.sql("SELECT * FROM s3.epoch")


def test_round_trip_preserves_all_tables(shop: CopiedShop) -> None:
    """After a round trip, only the log time and the version differ."""
    shard = shop.files.groups["s1"]
    begun = shard.propose(BeginCheckout("session-of-cat", "cut-off", None))
    taken = shop.files.take("s1", begun)
    shard.propose(FinishCheckout(begun.order, taken))
    shop.files.close()

    assert shop.copy() == "3 users, 3 items, 7 orders"
    assert shop.copy_back() == "3 users, 3 items, 7 orders"

    for group in topology().groups:
        before = digests(shop.source.data, group.names[0])
        for name in group.names:
            after = digests(shop.target.data, name)
            assert before.pop("machine", None) != after.pop("machine")
            assert before == after


def test_pending_checkouts_are_resolved(shop: CopiedShop) -> None:
    """Interrupted checkouts end as the inventory decided, or would have decided."""
    files = shop.files
    taken = files.begin("bob", "s2", None)
    files.take("s2", taken)
    files.groups["it"].propose(SetStock("A", 0))
    refused = files.begin("ann", "s1", "too late")
    files.take("s1", refused)
    files.close()

    shop.copy()

    placed = {order for (order,) in shop.sql("SELECT order_id FROM s1.orders")}
    assert refused.order not in placed
    assert len(placed) == 3, "Cat's order was not allocated, and the stock is gone"
    assert (taken.order,) in shop.sql("SELECT order_id FROM s2.orders")
    assert not shop.sql("SELECT 1 FROM s1.carts WHERE pending IS NOT NULL")
    ((answer,),) = shop.sql(
        "SELECT refusal FROM s1.remembered_keys WHERE key = 'too late'"
    )
    assert "out_of_stock" in answer
    assert not shop.sql("SELECT 1 FROM it.refused_takes")
    shop.copy_back()


def test_orders_placed_during_the_copy_are_left_out(shop: CopiedShop) -> None:
    """A running shop is copied as of the moment that its shards were read.

    Stock that was allocated later is put back, unless its item has been removed. Cat's
    cart contains that item, so it is not checked out.
    """
    files = shop.files

    def keep_shopping() -> None:
        files.checkout("ann", "s1", "later")
        remove = RemoveItem(session=None, key=None, item="B")
        files.groups["it"].propose(remove)

    shop.on_step["copying it0"] = keep_shopping

    assert shop.copy() == "3 users, 2 items, 6 orders"

    assert not shop.sql("SELECT 1 FROM s1.orders WHERE key = 'later'")
    assert shop.sql("SELECT stock FROM it.items WHERE item = 'A'") == [(100 - 6 * 2,)]
    shop.copy_back()
    files.close()


def test_new_indexes_and_revisions_exceed_the_copied_ones(shop: CopiedShop) -> None:
    shop.files.close()
    shop.copy()

    shop.copy_back()

    for group in topology().groups:
        with closing(sqlite.connect(shop.target.data / f"{group.names[0]}.db")) as file:
            ((index,),) = file.execute("SELECT idx FROM log_base").fetchall()
        ((next_index,),) = shop.sql(f"SELECT nextval('{group.name}.log_index')")
        ((revision,),) = shop.sql(f"SELECT revision FROM {group.name}.counters")
        assert (
            next_index - 1 == revision == index >= shop.files.groups[group.name].index
        )


def test_clock_skew_is_preserved(shop: CopiedShop) -> None:
    """Log time that is ahead of the database's clock is recorded as clock skew."""
    ((now,),) = shop.sql("SELECT extract(epoch FROM now())::bigint")
    command = AddToCart("session-of-bob", None, "C", 1)
    late = TimestampedCommand(int(now) + 1_000_000, command)
    shop.files.groups["s2"].append(msgspec.json.encode(late))
    shop.files.close()

    shop.copy()

    ((ahead,),) = shop.sql("SELECT ahead FROM s2.machine")
    assert 0 <= 1_000_000 - ahead < 600
    assert shop.sql("SELECT ahead FROM s1.machine") == [(0,)]


def test_missing_and_damaged_files_are_tolerated(shop: CopiedShop) -> None:
    """One of three files may be missing, and one of the other two damaged."""
    shop.files.close()
    for name in ("lb0", "s1r1", "s2r2", "it0"):
        (shop.source.data / f"{name}.db").unlink()
    with closing(sqlite.connect(shop.source.data / "s1r0.db")) as file:
        file.execute("UPDATE cart_lines SET quantity = quantity + 1")
        file.commit()

    shop.copy()

    shop.copy_back()


# --- atomicity -----------------------------------------------------------------------


def test_interrupted_copy_leaves_nothing_behind(shop: CopiedShop) -> None:
    shop.files.close()
    shop.on_step["it: takings"] = interrupt
    with pytest.raises(KeyboardInterrupt):
        shop.copy()
    assert not shop.sql("SELECT 1 FROM pg_tables WHERE schemaname = 's1'")
    shop.copy()

    shop.on_step["copying the inventory for its replicas"] = interrupt
    with pytest.raises(KeyboardInterrupt):
        shop.copy_back()
    assert not list(shop.target.data.glob("*.db"))
    assert not list(shop.target.data.glob("copying-*"))
    shop.copy_back()


@pytest.mark.parametrize("arrived", [False, True])
def test_copy_interrupted_within_a_table_can_be_repeated(
    shop: CopiedShop, arrived: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """An interruption while writing or verifying rows leaves nothing behind."""
    monkeypatch.setattr(bulk_copy, "PROGRESS_INTERVAL_ROWS", 2)
    step = "s1: sessions, 2 rows"

    def interrupt_here() -> None:
        """Interrupt now while writing, or at the same step of the verification."""
        if not arrived:
            interrupt()
        shop.on_step[step] = interrupt

    shop.files.close()
    for copy in (shop.copy, shop.copy_back):
        shop.on_step[step] = interrupt_here
        with pytest.raises(KeyboardInterrupt):
            copy()
        assert not shop.on_step
        copy()


def test_copy_can_be_repeated_after_a_lost_connection(shop: CopiedShop) -> None:
    """A lost connection is reported, and the next copy succeeds."""

    def cut_off() -> None:
        shop.sql(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
            " WHERE application_name = 'cartnet copy' AND datname = current_database()"
        )

    shop.files.close()
    for copy in (shop.copy, shop.copy_back):
        shop.on_step["s1: orders"] = cut_off
        with pytest.raises(ToolError, match="the database cannot be used: "):
            copy()
        copy()


def test_process_waits_for_the_copy(shop: CopiedShop) -> None:
    """A process that starts during the copy waits until it is complete."""
    waited = []

    def start() -> None:
        with psycopg.connect(shop.engine, autocommit=True) as connection:
            connection.execute("SET lock_timeout = '50ms'")
            with pytest.raises(psycopg.errors.LockNotAvailable):
                schema.create(topology(), connection)
            waited.append(True)

    shop.files.close()
    shop.on_step["it: takings"] = start

    shop.copy()

    assert waited


def test_written_rows_are_verified(shop: CopiedShop) -> None:
    """The copy is rolled back if the database alters the rows that it was sent."""
    shop.files.close()
    shop.sql("""
        CREATE FUNCTION one_more() RETURNS trigger LANGUAGE plpgsql AS
          $$ BEGIN NEW.quantity := NEW.quantity + 1; RETURN NEW; END $$;
        CREATE FUNCTION arm() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
          IF EXISTS (SELECT 1 FROM pg_event_trigger_ddl_commands()
                     WHERE object_identity = 's2.cart_lines') THEN
            CREATE TRIGGER one_more BEFORE INSERT ON s2.cart_lines
              FOR EACH ROW EXECUTE FUNCTION one_more();
          END IF; END $$;
        CREATE EVENT TRIGGER arm ON ddl_command_end WHEN TAG IN ('CREATE TABLE')
          EXECUTE FUNCTION arm()
    """)

    with pytest.raises(ToolError, match="s2: cart_lines was not copied correctly"):
        shop.copy()

    assert not shop.sql("SELECT 1 FROM pg_tables WHERE schemaname = 's1'")


# --- rejected inputs -----------------------------------------------------------------


@pytest.mark.parametrize(
    ("spoil", "says"),
    [
        (lambda shop: shop.copy(), "already holds a shop, which will not be"),
        (
            lambda shop: shutil.rmtree(shop.source.data),
            "has the cluster ever run here?",
        ),
        (
            lambda shop: [shop.file(name).unlink() for name in ("s2r0", "s2r1")],
            "s2: only 1 of 3 replica files are in .*here, but a majority is needed",
        ),
        (
            lambda shop: shop.configure("other", "lb", "s1", "s2", "it"),
            "(?s)s1: only 0 of 3 .*belongs to replica s1r0 .* in cluster demo, not to",
        ),
        (
            lambda shop: shop.configure("demo", "lb", "s1", "it"),
            r"has data on shard s2, but .* lacks \[shard:s2\]",
        ),
        (
            lambda shop: shop.edit(
                "lb", "UPDATE machine SET group_id = NULL", "DROP TABLE digest"
            ),
            "lb has never been initialised",
        ),
        (
            lambda shop: shop.edit("it", "UPDATE items SET stock = 5 WHERE item = 'A'"),
            "it: its files are too damaged to rebuild its latest state",
        ),
        (
            lambda shop: shop.edit(
                "it",
                "UPDATE items SET stock = stock - 2 WHERE item = 'A'",
                "DROP TABLE digest",  # The digest is then recomputed.
            ),
            "stock does not add up .*\nitem A: .* 16 are gone, but 14 are sold",
        ),
    ],
)
def test_unusable_files_are_rejected(
    shop: CopiedShop, spoil: Callable[[CopiedShop], Any], says: str
) -> None:
    """Unusable files give a one-line error and leave the database unchanged."""
    shop.files.close()
    spoil(shop)
    before = shop.sql("SELECT schemaname, tablename FROM pg_tables ORDER BY 1, 2")

    with pytest.raises(ToolError, match=says):
        shop.copy()

    query = "SELECT schemaname, tablename FROM pg_tables ORDER BY 1, 2"
    assert shop.sql(query) == before


def test_copy_into_files_overwrites_nothing(shop: CopiedShop) -> None:
    """An empty database, an existing file or WAL, or a held lock stops the copy."""
    shop.files.close()
    with pytest.raises(ToolError, match="the database has no lb and no s1 and no s2"):
        shop.copy_back()
    assert not shop.target.data.exists()
    shop.copy()
    shop.target.data.mkdir()
    for name in ("s1r2.db-wal", "it0.db"):
        existing = shop.target.data / name
        existing.touch()
        with pytest.raises(ToolError, match=f"{name} already exists"):
            shop.copy_back()
        existing.unlink()
    held = FileLock(shop.target.data / "s1r1.db.lock")
    held.acquire("pid 12 cluster demo replica s1r1")
    with pytest.raises(ToolError, match="is in use"):
        shop.copy_back()
    held.release()

    shop.copy_back()


@pytest.mark.parametrize("way", ["--to", "--from"])
@pytest.mark.parametrize(
    ("url", "says"),
    [
        ("postgresql://shop:secret@[::1/shop", "expected postgresql://USER@HOST"),
        ("postgresql://shop:secret@127.0.0.1:{port}/shop", "Connection refused"),
        ("shop.db", "expected postgresql://USER@HOST"),
        ("", "expected postgresql://USER@HOST"),
    ],
)
def test_bad_url_is_reported_without_its_password(
    way: str,
    url: str,
    says: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    (port,) = free_ports(1)
    monkeypatch.chdir(tmp_path)

    status = main(["copy", way, url.format(port=port)])

    output = capsys.readouterr()
    assert status == 1
    assert says in output.err
    assert "secret" not in output.err + output.out
    assert not list(tmp_path.iterdir())


def test_round_trip_with_refunds_and_codes(shop: CopiedShop) -> None:
    """The newest tables survive both copies, and the pending restock is finished."""
    add_trade(shop.files)
    shop.files.close()

    shop.copy()
    assert shop.sql("SELECT DISTINCT restock FROM s1.refunds") == [("done",)]
    assert shop.sql("SELECT code, used FROM it.discounts") == [("TEN", 2)]
    shop.copy_back()

    for replica, tables in (
        ("it0", ("settings", "discounts", "pages", "unmatched_payments")),
        ("s1r0", ("payment_sessions", "payments")),
    ):
        before, after = (
            digests(each.data, replica) for each in (shop.source, shop.target)
        )
        assert all(before[table] == after[table] != 0 for table in tables)
