"""Tests of ``ApiError``."""

from __future__ import annotations

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError


class ApiErrorTests(SynchronousTestCase):
    def test_str_is_the_message(self) -> None:
        error = ApiError("unavailable", "it1 did not start", {"leader": None})

        self.assertEqual(str(error), "it1 did not start")

    def test_older_release_is_told_apart_from_an_unfinished_upgrade(self) -> None:
        refused = ApiError("bad_request", "There is no such call.")
        no_route = ApiError("not_found", "There is no such route.")
        upgrading = ApiError("unavailable", "Try later.", {"upgrading": True})
        errors = [refused, no_route, upgrading, ApiError("unavailable", "No leader.")]
        self.assertEqual([e for e in errors if e.is_from_older_release], [refused])
        self.assertEqual(
            [e for e in errors if e.may_be_unknown_call], [refused, no_route]
        )
        self.assertEqual([e for e in errors if e.needs_upgrade], [refused, upgrading])
