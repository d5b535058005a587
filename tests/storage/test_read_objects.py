"""What a reader has found stays in memory, unless it may be old by then."""

import pytest
from twisted.internet.defer import Deferred

from cartnet.shop import tables
from cartnet.shop.tables import NotInMemory
from cartnet.storage.storage import Write
from tests.storage.doubles import Contents, InlineDisk, entry, storage


def total(objects):
    return objects.get(Contents, 1).sum


@pytest.fixture
def reading(tmp_path):
    """A storage whose reader has read an empty till, and what lets it say so."""
    disk = InlineDisk()
    store = storage(tmp_path / "till.db", disk)
    store.open()
    reader, heard = disk.workers[-1], Deferred()
    run = reader.run
    reader.run = lambda job: run(job).addCallback(
        lambda found: heard.addCallback(lambda _: found)
    )
    store.read_objects(total)
    yield store, lambda: heard.callback(None)
    store.close()


def test_kept(reading):
    store, finish = reading
    with pytest.raises(NotInMemory):
        store.glance(total)
    finish()
    assert store.glance(total) == 0


def test_changed_meanwhile(reading):
    store, finish = reading
    store.write(Write(entries=(entry(1),), commit_index=1, flush=True))
    finish()
    assert store.glance(total) == 1


def test_changed_and_forgotten_meanwhile(reading, monkeypatch):
    store, finish = reading
    with monkeypatch.context() as patched:
        patched.setattr(tables, "OBJECTS_KEPT_MAX", 0)
        store.write(Write(entries=(entry(1),), commit_index=1, flush=True))
    finish()
    with pytest.raises(NotInMemory):
        store.glance(total)
