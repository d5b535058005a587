"""Tests of ``ApiError``."""

from __future__ import annotations

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.base.errors import Refused


class RefusedTests(SynchronousTestCase):
    def test_shown(self) -> None:
        refused = Refused("unavailable", "it1 did not start", {"leader": None})

        self.assertEqual(str(refused), "it1 did not start")

    def test_told_to_an_older_process(self) -> None:
        refused = Refused("cart_changed", "no", {"cart": {}})

        self.assertIs(refused.told_to(versions.NEWEST), refused)
        told = refused.told_to(versions.FIRST)
        self.assertEqual((told.code, told.details), ("conflict", {"cart": {}}))
        known = Refused("empty_cart", "no")
        self.assertIs(known.told_to(versions.FIRST), known)
