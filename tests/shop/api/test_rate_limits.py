"""Tests of the configured rate limits per address, account and call."""

import pytest
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.config.sections import ConfigurationError, Section
from cartnet.config.shop import ShopConfig, parse_shop
from cartnet.shop.assembly.rate_limits import unknown_calls
from tests.shop.api.groups_fixture import FakeConnection
from tests.shop.market import Market


def shop(**keys: str) -> ShopConfig:
    return parse_shop(Section("cartnet.ini", "shop", keys))


class RateTests(SynchronousTestCase):
    def open(self, **keys: str) -> None:
        self.market = Market(shop(**keys))
        self.addCleanup(self.market.stop)

    def admitted(self, call: str, address: str, session: str | None = None) -> int:
        """Make up to ten calls, and return the number that were admitted."""
        self.market.caller = FakeConnection(trusted=False, address=address)
        for count in range(10):
            try:
                self.market.ask(call, session)
            except ApiError as error:
                self.assertEqual(error.code, "rate_limited")
                self.assertIn(error.details["retry_after"], range(55, 61))
                return count
        return 10

    def test_address_limits_apply_per_call_and_in_total(self) -> None:
        """Each address has its own limits, and rejected calls do not count."""
        self.open(address_limit="all=5 get_shop=2")
        self.assertEqual(self.admitted("get_shop", "192.0.2.1"), 2)
        self.assertEqual(self.admitted("get_inventory", "192.0.2.1"), 3)
        self.assertEqual(self.admitted("get_inventory", "192.0.2.2"), 5)
        self.assertEqual(self.admitted("get_shop", "127.0.0.1"), 10)
        self.market.run(61)
        self.assertEqual(self.admitted("get_shop", "192.0.2.1"), 2)

    @pytest.mark.standard
    def test_account_limit_spans_addresses(self) -> None:
        """A session's first call is not counted, because its user is not known yet."""
        self.open(account_limit="whoami=3")
        ada, bob = self.market.log_in("s1", "ada"), self.market.log_in("s1", "bob")
        self.assertEqual(self.admitted("whoami", "192.0.2.1", ada), 1 + 3)
        self.assertEqual(self.admitted("whoami", "192.0.2.2", ada), 0)
        self.assertEqual(self.admitted("whoami", "192.0.2.1", bob), 1 + 3)
        self.assertEqual(self.admitted("whoami", "192.0.2.1", self.market.operator), 10)

    def test_new_guest_is_counted_without_a_lookup(self) -> None:
        self.open(account_limit="whoami=3")
        guest = self.market.ask("create_guest")["session"]
        self.assertEqual(self.admitted("whoami", "192.0.2.1", guest), 3)

    def test_invalid_limits_are_reported(self) -> None:
        for text in ("600", "all=0", "all=99999", "all=1 all=2", "all = 1"):
            self.assertRaises(ConfigurationError, shop, address_limit=text)
        limited = shop(account_limit="all=9 checkout=1 chekout=1 take=1")
        self.assertEqual(unknown_calls(limited), ["chekout", "take"])
