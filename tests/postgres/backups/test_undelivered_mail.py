"""A copy keeps undelivered mails, except those whose events it lacks."""

from cartnet.shop.notifications.commands import RecordMailFailure, UpdateSubscriber
from tests.postgres.copied_orders import OrderDriver
from tests.postgres.copied_shop import CopiedShop


def test_mail_of_a_missing_event(shop: CopiedShop) -> None:
    """The mail of an event that the shard's copy lacks is dropped.

    The event's feed offset will be reused, and must not inherit the mail.
    """
    handled, inventory = OrderDriver(shop), shop.files.groups["it"]
    inventory.propose(UpdateSubscriber("mail"))
    order = handled.order("ann", "s1").order
    handled.report("s1", 9)
    for place in (1, 9):
        inventory.propose(
            RecordMailFailure("mail", place, order, 1, "placed", 0, "450", 0, 0)
        )

    shop.copy()
    shop.files.close()

    assert shop.sql("SELECT place FROM it.undelivered_mails") == [(1,)]
