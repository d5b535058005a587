"""Tests for the idle timeout of sessions."""

from __future__ import annotations

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.base.errors import Refused
from cartnet.config.shop import Shop
from cartnet.replication.objects.group import time_at
from tests.shop.market import Market

IDLE = 600
LEAD = 60


class IdlenessTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.market = Market(Shop(idle_minutes=IDLE // 60))
        self.addCleanup(self.market.stop)

    def stands(self, session: str, after: int = 0) -> bool:
        self.market.clock.advance(after)
        try:
            self.market.ask("whoami", session)
        except Refused as refused:
            self.assertEqual(refused.code, "unauthenticated")
            return False
        return True

    def test_ends_when_idle(self) -> None:
        """Customer and operator sessions expire when idle, but never early."""
        ada, operator = self.market.log_in("s1", "ada"), self.market.operator
        unused = self.market.log_in("s1", "bob")
        for pause in (LEAD - 2, IDLE - 1, 1, LEAD, IDLE - 1, 30, IDLE - 1):
            self.assertTrue(self.stands(ada, pause))
            self.assertTrue(self.stands(operator))

        self.assertFalse(self.stands(unused))
        self.assertFalse(self.stands(ada, IDLE + LEAD))
        self.assertFalse(self.stands(operator))

    def test_few_entries(self) -> None:
        """Constant use costs one log entry per margin, and made-up tokens cost none."""
        ada, times = self.market.log_in("s1", "ada"), set()
        for second in range(3 * LEAD + 10):
            self.assertTrue(self.stands(ada, 1))
            self.assertFalse(self.stands(f"s1.invented{second}"))
            times.add(self.market.groups["s1"].query(lambda tables: time_at(tables, 0)))

        self.assertEqual(len(times), 1 + 3)

    def test_guests_and_programs(self) -> None:
        """Guests and API clients cannot log in again, so they have no idle timeout."""
        market = self.market
        guest = market.ask("create_guest")["session"]
        made = market.ask("create_token", market.operator, name="a", rights=["orders"])
        for session in (guest, made["token"]) * 2:
            self.assertTrue(self.stands(session, 10 * IDLE))

    def test_upgrade(self) -> None:
        """The timeout starts after the upgrade, and applies to older sessions too."""
        self.market.groups["s1"].version = versions.DESCRIBED
        ada = self.market.log_in("s1", "ada")
        self.assertTrue(self.stands(ada, 10 * IDLE))
        self.market.groups["s1"].version = versions.NEWEST

        self.assertTrue(self.stands(ada, 10 * IDLE))
        self.assertFalse(self.stands(ada, IDLE + LEAD))
