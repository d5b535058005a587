"""Tests of ``ApiError``."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError


class ApiErrorTests(SynchronousTestCase):
    def test_str_is_the_message(self) -> None:
        error = ApiError("unavailable", "it1 did not start", {"leader": None})

        self.assertEqual(str(error), "it1 did not start")
