"""Tests for what other programs and people do to a replica's files."""

import shutil
from contextlib import closing
from pathlib import Path

import pytest
from twisted.internet.task import Clock
from twisted.python.failure import Failure

from cartnet.base.errors import ApiError
from cartnet.replication.client.outcome import CallOutcome, RetryAction
from cartnet.replication.raft.messages import HardState
from cartnet.replication.replica.backup_source import BackupSource
from cartnet.replication.storage import digest, schema, snapshot
from cartnet.replication.storage.open_files import FileLostError
from cartnet.replication.storage.storage import StartError, Storage, Write
from tests.replication.storage.doubles import InlineDisk, numbered, sqlite, storage


def opened(path: Path) -> Storage:
    store = storage(path, InlineDisk())
    outcome: list[object] = []
    store.open().addBoth(outcome.append)
    assert not hasattr(outcome[0], "value"), outcome
    return store


def edit(path: Path, statements: str) -> None:
    with closing(sqlite.connect(path, isolation_level=None)) as connection:
        connection.executescript(statements)


@pytest.fixture
def path(tmp_path: Path) -> Path:
    """A closed database with a log, and no marker, as release 0.6.0 leaves it."""
    path = tmp_path / "db" / "s1r0.db"
    path.parent.mkdir()
    store = opened(path)
    store.write(Write(HardState(1), numbered(1, 3), 3))
    store.close()
    return path


@pytest.mark.parametrize(
    ("addition", "definition"),
    [
        ("table _litestream_seq", "(id INTEGER PRIMARY KEY AUTOINCREMENT, seq)"),
        ("index by_commands", "ON till (commands)"),
        ("view sums", "AS SELECT sum FROM till"),
        ("trigger till", "AFTER UPDATE ON till BEGIN SELECT 1; END"),
    ],
)
def test_addition_is_named(path: Path, addition: str, definition: str) -> None:
    """The claim and the opening fail, and the file works again after the DROP."""
    edit(path, f"CREATE {addition} {definition}; ANALYZE")
    store, errors = storage(path, InlineDisk()), list[BaseException]()

    with pytest.raises(StartError, match=f"has added the {addition} to {path}"):
        store.claim()
    store.open().addErrback(lambda failure: errors.append(failure.value))
    store.close()

    assert [type(error) for error in errors] == [StartError]
    edit(path, f"DROP {addition}")
    opened(path).close()


def test_table_added_to_an_open_database(path: Path) -> None:
    """It is not taken for damage, copied to others, or accepted by a migration."""
    with closing(sqlite.connect(path, isolation_level=None)) as connection:
        cursor = connection.cursor()
        before = snapshot.take(cursor)
        cursor.execute("CREATE TABLE notes AS SELECT 1 AS note")
        after = snapshot.take(cursor)
        schema.save_definitions(cursor)

        assert digest.scrub(cursor).difference is None
        assert (after.parts, after.part(0)) == (before.parts, before.part(0))
        with pytest.raises(StartError, match="the table notes"):
            schema.reject_additions(cursor, str(path))
    before.close()
    after.close()


def test_database_with_a_log_gets_a_marker(path: Path) -> None:
    store = opened(path)
    store.close()

    assert store.files.traces.find() == path.with_name("s1r0.has-data")


def test_quarantined_file_is_a_trace(path: Path) -> None:
    store = storage(path, InlineDisk())
    store.close()
    assert store.files.traces.find() is None

    quarantined = store.files.quarantine()

    assert (
        store.files.traces.find()
        == quarantined
        == path.with_name("s1r0.db.set-aside-1")
    )


@pytest.mark.parametrize("name", ["s1r0.db", "s1r0.db-wal"])
def test_deleted_or_replaced_file_is_noticed(path: Path, name: str) -> None:
    store, file = opened(path), path.with_name(name)
    store.files.check()

    moved = file.rename(path.with_name("elsewhere"))
    with pytest.raises(FileLostError, match=f"{name} was deleted or moved"):
        store.files.check()
    shutil.copy(moved, file)
    with pytest.raises(FileLostError, match=f"{name} was replaced"):
        store.files.check()
    store.crash()


def test_wal_of_a_moved_database_is_kept(path: Path) -> None:
    """It holds the latest writes, and a new database would discard it."""
    store = opened(path)
    path.rename(path.with_name("elsewhere"))
    store.crash()

    store.files.quarantine()

    assert path.with_name("s1r0.db.set-aside-1-wal").stat().st_size > 0


def test_failed_copy_is_reported_to_the_backup(path: Path) -> None:
    """A client that retried the error would start new attempts for ever."""
    store = opened(path)
    path.rename(path.with_name("elsewhere"))

    with pytest.raises(ApiError, match="the tables cannot be copied") as caught:
        BackupSource(store, Clock(), Failure.raiseException).take("mine")

    outcome = CallOutcome("s1", resend=True, keyed=False)
    assert outcome.record_error(caught.value) is RetryAction.RAISE
    store.crash()
