"""Tests of the records that calls leave in the audit log."""

from twisted.internet.defer import fail, succeed
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.shop.api.audit import AUDIT_OTHERS_PER_MINUTE_MAX, NOT_SHOWN
from tests.shop.api.groups_fixture import FakeConnection
from tests.shop.market import PASSWORD, Market


class AuditTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.market = Market()
        self.market.caller = FakeConnection(trusted=False, address="192.0.2.7")
        self.addCleanup(self.market.stop)

    def test_records_name_the_user_and_omit_shopping(self) -> None:
        market = self.market
        ada = market.log_in("s1", "ada")
        market.order(ada)
        made = market.ask(
            "create_token", market.operator, name="till", rights=["catalogue"]
        )
        market.ask("change_item", made["token"], item="A", price=7)
        self.assertRaises(ApiError, market.ask, "remove_item", ada, item="A")
        market.ask("logout", ada)

        self.assertEqual(
            [(act.who, act.what, act.outcome) for act in market.acts],
            [
                ("operator", "create_token", "ok"),
                ("till", "change_item", "ok"),
                ("ada", "remove_item", "forbidden"),
                ("ada", "logout", "ok"),
            ],
        )
        self.assertEqual({act.address for act in market.acts}, {"192.0.2.7"})
        self.assertEqual(market.acts[1].args, {"item": "A", "price": 7})

    def test_percentages_are_logged_like_other_numbers(self) -> None:
        market = self.market
        market.ask("put_discount", market.operator, code="FRIENDS", percent="99.5")
        market.ask("change_item", market.operator, item="A", tax="7")
        market.change_settings(tax="8.1")

        code, item, settings = [act.args for act in market.acts]
        self.assertEqual((code["code"], code["percent"]), (NOT_SHOWN, "99.5"))
        self.assertEqual((item["tax"], settings["tax"]), ("7", "8.1"))

    def test_secrets_are_never_logged(self) -> None:
        """No secret is logged, not even a password that was typed as the username."""
        market = self.market
        session = market.ask("login", username="operator", password=PASSWORD)["session"]
        market.ask(
            "change_password", session, password=PASSWORD, new_password="hunter22"
        )
        self.assertRaises(
            ApiError, market.ask, "login", username="hunter22", password=PASSWORD
        )

        login, change, wrong = market.acts
        self.assertEqual((login.who, login.session), ("operator", change.session))
        self.assertEqual(wrong.args, {"username": NOT_SHOWN, "password": NOT_SHOWN})
        for secret in ("hunter22", PASSWORD, session[3:11]):
            self.assertNotIn(secret, repr(market.acts))

    def test_flood_does_not_displace_staff_actions(self) -> None:
        """Rejected calls are rate limited, and the dropped records are counted."""
        market = self.market
        for _ in range(AUDIT_OTHERS_PER_MINUTE_MAX + 5):
            self.assertRaises(ApiError, market.ask, "remove_item", item="A")
        market.ask("remove_item", market.operator, item="A")

        *error, done = market.acts
        self.assertEqual(len(error), AUDIT_OTHERS_PER_MINUTE_MAX)
        self.assertEqual((done.who, done.left_out), ("operator", 5))

    def test_customer_timeouts_are_rate_limited(self) -> None:
        """A timeout before the rights check does not count as a staff action."""
        market = self.market
        ada, bob = market.log_in("s1", "ada"), market.log_in("s1", "bob")
        till = market.ask(
            "create_token", market.operator, name="t", rights=["catalogue"]
        )
        staff = (market.operator, till["token"], bob)
        market.clients["lb"].call = lambda *_, **__: succeed(b'{"shard":"s1"}')
        market.ask("put_staff", market.operator, user="bob", rights=["catalogue"])
        for session in staff:
            market.ask("change_item", session, item="A", price=7)
        market.clients["it"].call = lambda *_, **__: fail(ApiError("timeout", "late"))
        for session in (*[ada] * (AUDIT_OTHERS_PER_MINUTE_MAX + 5), *staff):
            self.assertRaises(ApiError, market.ask, "remove_item", session, item="A")

        self.assertEqual(
            [(act.who, act.outcome, act.left_out) for act in market.acts[-3:]],
            [("operator", "timeout", 5), ("t", "timeout", 0), ("bob", "timeout", 0)],
        )

    def test_repeated_cancellations_are_rate_limited(self) -> None:
        market = self.market
        ada = market.log_in("s1", "ada")
        order = market.order(ada)["id"]
        market.ask("cancel_order", market.operator, order=order)
        for _ in range(AUDIT_OTHERS_PER_MINUTE_MAX + 5):
            market.ask("cancel_order", ada, order=order)
        market.ask("cancel_order", market.operator, order=market.order(ada)["id"])

        last = market.acts[-1]
        self.assertEqual((last.who, last.left_out), ("operator", 5))
