"""The idle timeout of sessions on PostgreSQL."""

from __future__ import annotations

import pytest
from twisted.trial.unittest import TestCase

from cartnet.config.shop import Terms
from cartnet.shop.accounts.rules import UNAUTHENTICATED
from cartnet.shop.machines.commands import AddToCart, KeepSession
from cartnet.shop.machines.state import Session
from tests.postgres.shop import Shop


class SessionTests(TestCase):
    @pytest.fixture(autouse=True)
    def _database(self, engine: str) -> None:
        self.engine = engine

    async def test_kept_and_ended(self) -> None:
        """A session is valid while it is extended, then expires and is deleted."""
        shop = Shop(self.engine, Terms())
        self.addCleanup(shop.connections.stop)
        await shop.open()
        ada = await shop.shopper()
        for _ in range(3):
            await ada.store.propose(KeepSession(ada.session, 1000))
            shop.wait(600)
            await ada.order()
        shop.wait(600)
        await ada.store.propose(KeepSession(ada.session, 1000))

        answer = await ada.store.propose(AddToCart(ada.session, None, "A", 1))
        self.assertEqual(answer, UNAUTHENTICATED)
        await ada.store.tidy()
        self.assertIsNone(await ada.store.read(lambda t: t.get(Session, ada.session)))
