"""Tests for the idle timeout of sessions."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.replication.objects.group import time_at
from tests.shop.market import Market

IDLE = 600
MARGIN = 60


class IdleTimeoutTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.market = Market(ShopConfig(idle_minutes=IDLE // 60))
        self.addCleanup(self.market.stop)

    def is_valid(self, session: str, after: int = 0) -> bool:
        self.market.clock.advance(after)
        try:
            self.market.ask("whoami", session)
        except ApiError as refused:
            self.assertEqual(refused.code, "unauthenticated")
            return False
        return True

    def test_idle_session_expires(self) -> None:
        """Customer and operator sessions expire when idle, but never early."""
        ada, operator = self.market.log_in("s1", "ada"), self.market.operator
        unused = self.market.log_in("s1", "bob")
        for pause in (MARGIN - 2, IDLE - 1, 1, MARGIN, IDLE - 1, 30, IDLE - 1):
            self.assertTrue(self.is_valid(ada, pause))
            self.assertTrue(self.is_valid(operator))

        self.assertFalse(self.is_valid(unused))
        self.assertFalse(self.is_valid(ada, IDLE + MARGIN))
        self.assertFalse(self.is_valid(operator))

    def test_extensions_are_rarely_logged(self) -> None:
        """Constant use costs one log entry per margin, and made-up tokens cost none."""
        ada, times = self.market.log_in("s1", "ada"), set()
        for second in range(3 * MARGIN + 10):
            self.assertTrue(self.is_valid(ada, 1))
            self.assertFalse(self.is_valid(f"s1.invented{second}"))
            times.add(self.market.groups["s1"].query(lambda tables: time_at(tables, 0)))

        self.assertEqual(len(times), 1 + 3)

    def test_guests_and_api_tokens_are_exempt(self) -> None:
        """Guests and API clients cannot log in again, so they have no idle timeout."""
        market = self.market
        guest = market.ask("create_guest")["session"]
        created = market.ask(
            "create_token", market.operator, name="a", rights=["orders"]
        )
        for session in (guest, created["token"]) * 2:
            self.assertTrue(self.is_valid(session, 10 * IDLE))
