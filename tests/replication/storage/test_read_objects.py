"""Tests that a reader's objects are cached unless they may be stale."""

import pytest
from msgspec.json import encode
from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.base.limits import KEYS_PER_USER_MAX
from cartnet.replication.objects import tables
from cartnet.replication.objects.commands import TimestampedCommand
from cartnet.replication.objects.tables import NotInMemory
from cartnet.replication.storage.storage import Write
from cartnet.replication.storage.transaction import WriterState
from cartnet.shop.accounts import rules as accounts
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.carts.commands import AddToCart, RemoveFromCart
from cartnet.shop.sessions.tables import SessionRow
from tests.replication.storage.doubles import Contents, InlineDisk, entry, storage
from tests.shop import log_fixture


def total(objects):
    return objects.get(Contents, 1).sum


@pytest.fixture
def reading(tmp_path):
    """Yield a storage with a read in progress, and a function that completes it."""
    disk = InlineDisk()
    store = storage(tmp_path / "till.db", disk)
    store.open()
    reader, released = disk.workers[-1], Deferred()
    run = reader.run
    reader.run = lambda job: run(job).addCallback(
        lambda found: released.addCallback(lambda _: found)
    )
    store.read_objects(total, Failure.raiseException)
    yield store, lambda: released.callback(None)
    store.close()


def test_read_objects_are_cached(reading):
    store, finish = reading
    with pytest.raises(NotInMemory):
        store.read_cached(total)
    finish()
    assert store.read_cached(total) == 0


def test_read_does_not_overwrite_a_newer_object(reading):
    store, finish = reading
    store.write(Write(entries=(entry(1),), commit_index=1, flush=True))
    finish()
    assert store.read_cached(total) == 1


def test_read_is_not_cached_after_the_cache_was_cleared(reading, monkeypatch):
    store, finish = reading
    with monkeypatch.context() as patched:
        patched.setattr(tables, "OBJECTS_CACHED_MAX", 0)
        store.write(Write(entries=(entry(1),), commit_index=1, flush=True))
    finish()
    with pytest.raises(NotInMemory):
        store.read_cached(total)


def test_unknown_sessions_are_not_cached(tmp_path):
    store = storage(tmp_path / "s.db", InlineDisk(), machine_for("shard"))
    store.open()
    store.read_objects(
        lambda objects: objects.get(SessionRow, "made up"), Failure.raiseException
    )
    with pytest.raises(NotInMemory):
        store.read_cached(lambda objects: objects.get(SessionRow, "made up"))
    store.close()


def test_read_ahead_in_small_steps():
    """A user with many keys takes a whole step, and later adds hit the cache."""
    shard = log_fixture.shard()
    sessions = [shard.log_in(name) for name in ("ada", "bob")]
    for number in range(KEYS_PER_USER_MAX):
        shard.do(RemoveFromCart(sessions[1], f"k{number}", "A"))
    writer = WriterState().begin(shard.replica.cursor)
    accounts.advance(writer.tables, shard.time)
    add = encode(TimestampedCommand(shard.time, AddToCart(sessions[0], "new", "A", 1)))
    load_batch = shard.replica.machine.plan_read_ahead(writer.cursor)

    assert load_batch(writer.tables)
    assert not load_batch(writer.tables)
    assert (
        writer.objects.run_in_memory(shard.replica.machine.apply, 9_999, add).version
        == 1
    )
