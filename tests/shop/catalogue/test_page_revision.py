"""The reply that tells a web server whether its cached pages are current."""

from cartnet.replication.objects.tables import CacheView, Tables
from cartnet.shop.catalogue import page_revision
from tests.shop.api.shard_case import ShardTestCase


class PageRevisionTests(ShardTestCase):
    def test_a_replica_reads_it_from_its_cache(self) -> None:
        """Only the cache knows which changes were sales that outdate no page."""
        session = self.login()
        self.ok("add_to_cart", {"item": "A", "quantity": 1}, session=session)
        self.ok("checkout", session=session)
        member = next(iter(self.shop.inventory.members.values()))
        cache, reader = member._tables, Tables(member.cursor)
        from_disk = page_revision.read(reader, 0)
        cache.merge_cache(reader)  # As a replica does after a cache miss.

        cached = page_revision.read(CacheView(cache), 0)

        self.assertEqual(cached.revision, from_disk.revision)
