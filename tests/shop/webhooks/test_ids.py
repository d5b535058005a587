"""The ids of stored webhooks."""

from cartnet.replication.storage.recovery import index_after_gap
from cartnet.shop.webhooks.commands import PutWebhook
from tests.shop.dated_sales.shop import HatShop


def test_no_id_is_reused_after_restoring_a_backup_that_begins_no_review():
    ids = set()
    for restored_at in (None, 2_000_000, 2_000_060):
        shop = HatShop()
        if restored_at:
            shop.index = index_after_gap(shop.index, restored_at)
        ids.add(shop.do(PutWebhook(None, None, "operator", url="http://localhost")).id)
    assert len(ids) == 3
