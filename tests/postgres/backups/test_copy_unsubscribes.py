"""Unsubscribes and the key of their links survive a copy in both directions."""

from cartnet.base import versions
from cartnet.shop.unsubscribes.commands import CreateUnsubscribeKey, RecordUnsubscribe
from tests.postgres.copied_shop import CopiedShop


def test_round_trip_keeps_new_orders_above_the_voided_numbers(shop: CopiedShop) -> None:
    for group in shop.files.groups.values():
        group.append(b'{"upgrade":%d}' % versions.NEWEST)
    inventory = shop.files.groups["it"]
    inventory.propose(CreateUnsubscribeKey("ab" * 64))
    inventory.propose(RecordUnsubscribe("ada@example.com"))
    shop.files.close()
    shop.copy()
    # Checkouts that were rolled back have drawn numbers, which only the record shows.
    shop.sql("SELECT setval('it.order_number', 499)")
    shop.sql("UPDATE it.unsubscribes SET last_number = 499")

    shop.copy_back()
    shop.source = shop.target
    shop.sql("DROP SCHEMA lb, s1, s2, it CASCADE")
    shop.copy()

    records = shop.sql("SELECT email, last_number, is_pending FROM it.unsubscribes")
    assert records == [("ada@example.com", 499, 1)]
    assert shop.sql("SELECT secret FROM it.unsubscribe_key") == [("ab" * 64,)]
    assert shop.sql("SELECT nextval('it.order_number')") == [(500,)]
