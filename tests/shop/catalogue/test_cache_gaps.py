"""A catalogue cache that jumps over revisions, as after following an empty replica."""

from typing import Any, cast

from cartnet.shop.catalogue.cache import CatalogueCache, InventoryEvent


def test_watch_from_a_skipped_revision_gets_the_whole_catalogue() -> None:
    """The watcher may hold an item that came and went without the cache seeing it."""
    cache = CatalogueCache(cast("Any", None))
    for revision in (0, 10):
        cache.apply(InventoryEvent(revision, True, (), ()))
    assert [cache.changes(each).full for each in (0, 5, 10)] == [False, True, False]

    cache.apply(InventoryEvent(20, True, (), ()))
    assert [cache.changes(each).full for each in (5, 10, 15)] == [True, False, True]
