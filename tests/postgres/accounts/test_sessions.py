"""The idle timeout of sessions on PostgreSQL."""

import pytest
from twisted.trial.unittest import TestCase

from cartnet.config.shop import Terms
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.sessions.commands import ExtendSession
from cartnet.shop.sessions.rules import UNAUTHENTICATED
from cartnet.shop.sessions.tables import SessionRow
from tests.postgres.shop import DatabaseShop


class SessionTests(TestCase):
    @pytest.fixture(autouse=True)
    def _database(self, engine: str) -> None:
        self.engine = engine

    async def test_session_expires_unless_extended(self) -> None:
        """A session is valid while it is extended, then expires and is deleted."""
        shop = DatabaseShop(self.engine, Terms())
        self.addCleanup(shop.pool.stop)
        await shop.open()
        ada = await shop.new_customer()
        for _ in range(3):
            await ada.store.propose(ExtendSession(ada.session, 1000))
            shop.advance_clock(600)
            await ada.order()
        shop.advance_clock(600)
        await ada.store.propose(ExtendSession(ada.session, 1000))

        answer = await ada.store.propose(AddToCart(ada.session, None, "A", 1))
        self.assertEqual(answer, UNAUTHENTICATED)
        await ada.store.clean_up()
        self.assertIsNone(
            await ada.store.read(lambda t: t.get(SessionRow, ada.session))
        )
