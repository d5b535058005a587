"""One client address causes few mails about orders that were never paid or shipped."""

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.replication.rpc.requests import Request
from cartnet.shop.machines import owner_notices
from cartnet.shop.notifications import rules
from cartnet.shop.notifications.mails.notice_mail import notice_mail
from tests.shop.api.groups_fixture import FakeConnection
from tests.shop.market import PASSWORD
from tests.shop.notifications.mail_queue_case import ANN, BOB, UNKNOWN, MailQueueCase

pytestmark = pytest.mark.standard

LIMIT = 3
CLIENT = "203.0.113.7"
DAY = 24 * 3600


class ClientLimitTests(MailQueueCase):
    client_max = LIMIT

    def flood(self, *addresses: str) -> list[str]:
        """Order once from each client address, each time for another stranger."""
        orders = []
        for address in addresses:
            self.market.caller = FakeConnection(trusted=False, address=address)
            stranger = self.market.environment.token_bytes(4).hex()
            orders.append(self.order(f"{stranger}@example.org"))
        return orders

    def counts(self) -> tuple[int, int]:
        self.market.run(5)
        return len(self.sent()), len(self.undelivered())

    def ask_for_transfers(self, days: int) -> None:
        method = {"id": "bank_transfer", "instructions": "IBAN", "days": days}
        self.market.change_settings(payment_methods=[method])
        self.market.run(1)

    def skip_days(self, days: int) -> None:
        self.jump(days * DAY)
        self.market.operator = self.market.log_in("it", "operator", PASSWORD)
        self.market.log_in("s1", f"visitor{days}")

    def stored_hashes(self) -> int:
        def query(tables):
            tables.flush()
            return len(tables.cursor.execute("SELECT * FROM order_clients").fetchall())

        return self.market.groups["s1"].query(query)

    def test_limit_covers_all_shards_and_leaders_for_an_hour(self) -> None:
        self.flood(*[CLIENT] * LIMIT)
        self.delivery.stop()
        self.start_delivery()
        self.session = self.market.log_in("s2", "eve")

        held_back, _ = self.flood(CLIENT, "203.0.113.8")
        self.jump(3600)
        self.flood(CLIENT)

        [mail] = self.undelivered()
        self.assertEqual((mail["order"], mail["held_back"]), (held_back, True))
        self.assertIn("network address", mail["why"])
        self.assertEqual(len(set(self.sent())), LIMIT + 2)
        for group in self.market.groups.values():
            self.assertNotIn(CLIENT.encode(), b"".join(group.entries))

    def test_the_owner_is_told_of_the_first_mail_that_is_held_back(self) -> None:
        def notices():
            return self.market.groups["it"].query(lambda t: owner_notices.oldest(t, 9))

        self.flood(*[CLIENT] * LIMIT)
        self.assertEqual(notices(), [])
        self.flood(CLIENT)
        [first] = notices()
        self.delivery.stop()
        self.start_delivery()
        self.flood(CLIENT, CLIENT)
        self.assertEqual(notices(), [first])

        self.call("discard_mail")
        self.flood(CLIENT)

        self.assertEqual(len(notices()), 2)
        mail = notice_mail(self.market.settings, ANN, [first], is_brief=False)
        self.assertIn(f"order {LIMIT + 1} ", mail.text)
        self.assertIn("unpaid_per_client", mail.text)

    def test_ipv6_network_and_mapped_address_count_as_one(self) -> None:
        self.flood(*[f"2001:db8::{n}" for n in range(LIMIT + 1)], "2001:db8:0:1::1")
        self.flood(*[CLIENT] * LIMIT, f"::ffff:{CLIENT}")
        self.assertEqual(self.counts(), (2 * LIMIT + 1, 2))

    def test_loopback_is_exempt(self) -> None:
        orders = self.flood(*["127.0.0.1", "::1", "::ffff:127.0.0.1", ""] * (LIMIT + 1))
        self.assertEqual((self.counts(), self.stored_hashes()), ((len(orders), 0), 0))

    def test_zero_turns_the_limit_off(self) -> None:
        self.delivery.stop()
        self.client_max = 0
        self.start_delivery()
        self.flood(*[CLIENT] * (LIMIT + 1))
        self.assertEqual(self.counts(), (LIMIT + 1, 0))

    def test_checkout_at_the_shard_counts(self) -> None:
        market = self.market
        self.flood(*[CLIENT] * LIMIT)
        market.ask("add_to_cart", self.session, item="A", quantity=1)
        args = msgspec.Raw(msgspec.json.encode({"contact": {"email": ANN}}))
        request = Request(1, "checkout", args, self.session, "key")

        market.wait(market.calls["s1"].call(request, market.caller))

        self.assertEqual(self.counts(), (LIMIT, 1))

    def test_customer_cannot_name_another_client(self) -> None:
        for client in (1, None):
            with pytest.raises(ApiError, match="no argument"):
                self.market.order(self.session, client=client)

    def test_retry_from_another_address_is_the_same_order(self) -> None:
        args = {"key": "k", "contact": {"email": ANN}}
        first = self.market.order(self.session, **args)
        self.market.caller = FakeConnection(trusted=False, address=CLIENT)
        self.assertEqual(self.market.ask("checkout", self.session, **args), first)

    def test_payment_and_staff_lift_the_limit(self) -> None:
        self.ask_for_transfers(14)
        *_, paid, retried = self.flood(*[CLIENT] * (LIMIT + 2))
        self.call("confirm_payment", order=paid, amount=100, reference="r")
        self.call("retry_mail", order=retried)
        self.assertEqual(self.counts(), (LIMIT + 2, 1))

    def test_hash_is_kept_for_the_mail_about_a_missed_deadline(self) -> None:
        self.ask_for_transfers(60)
        paid, *_ = self.flood(*[CLIENT] * (LIMIT + 2))
        self.call("confirm_payment", order=paid, amount=100, reference="r")
        self.skip_days(32)
        self.assertEqual(self.stored_hashes(), LIMIT + 1)
        self.mailer.sent.clear()

        self.skip_days(29)
        self.assertEqual(self.counts(), (LIMIT, 1))

        self.skip_days(31)
        self.assertEqual(self.stored_hashes(), 0)

    def test_failed_checkout_leaves_no_hash(self) -> None:
        self.market.caller = FakeConnection(trusted=False, address=CLIENT)
        with pytest.raises(ApiError):
            self.market.order(self.session, contact={"email": ANN}, expected_total=1)
        self.assertEqual(self.stored_hashes(), 0)

    def test_erasure_leaves_no_hash(self) -> None:
        [order] = self.flood(CLIENT)
        self.call("mark_order", order=order, delivery="shipped")
        self.market.ask("delete_account", self.session, password="correct horse")
        self.assertEqual(self.stored_hashes(), 0)

    def test_mail_waits_for_a_shard_without_a_leader(self) -> None:
        self.delivery.stop()
        self.flood(CLIENT)
        self.market.groups["s1"].elect(None)
        self.start_delivery()
        self.assertEqual(self.counts(), (0, 1))

        self.market.groups["s1"].elect("s1r0")
        self.jump(60)
        self.assertEqual(self.counts(), (1, 0))

    def test_staff_discard_only_mails_that_were_held_back(self) -> None:
        self.patch(rules, "DISCARDED_AT_ONCE_MAX", 2)
        self.mailer.outcomes[BOB] = UNKNOWN
        bounced = self.order(BOB)
        *_, last = self.flood(*[CLIENT] * (LIMIT + 6))

        self.assertEqual(self.call("discard_mail", order=last), {"mails": []})
        self.assertEqual(self.counts(), (LIMIT, 6))
        [left] = self.call("discard_mail")["mails"]

        self.assertEqual((left["order"], "held_back" in left), (bounced, False))
