"""Tests of ``ApiError``."""

from __future__ import annotations

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base import versions
from cartnet.base.errors import ApiError


class ApiErrorTests(SynchronousTestCase):
    def test_str_is_the_message(self) -> None:
        error = ApiError("unavailable", "it1 did not start", {"leader": None})

        self.assertEqual(str(error), "it1 did not start")

    def test_unknown_code_becomes_conflict_for_an_older_peer(self) -> None:
        error = ApiError("cart_changed", "no", {"cart": {}})

        self.assertIs(error.for_version(versions.NEWEST), error)
        converted = error.for_version(versions.FIRST)
        self.assertEqual(
            (converted.code, converted.details), ("conflict", {"cart": {}})
        )
        known = ApiError("empty_cart", "no")
        self.assertIs(known.for_version(versions.FIRST), known)
