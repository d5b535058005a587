"""Tests of the read that concurrent callers share."""

from typing import override

import msgspec
from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.errors import ApiError
from cartnet.shop.api.shared_read import SharedRead


class SharedReadTests(SynchronousTestCase):
    @override
    def setUp(self) -> None:
        self.clock = Clock()
        self.reads: list[tuple[float, Deferred[msgspec.Raw]]] = []
        self.shared = SharedRead(self.clock, self.read)

    async def read(self, deadline: float) -> msgspec.Raw:
        reading: Deferred[msgspec.Raw] = Deferred()
        self.reads.append((deadline, reading))
        return await reading

    def ask(self, deadline: float = 3.0) -> Deferred[msgspec.Raw]:
        return Deferred.fromCoroutine(self.shared.get(deadline))

    def answer(self, text: bytes) -> None:
        self.reads[-1][1].callback(msgspec.Raw(text))

    def refuse(self, code: str = "unavailable") -> None:
        self.reads[-1][1].errback(ApiError(code, "no leader"))

    def test_callers_during_a_read_share_the_next_one(self) -> None:
        first = self.ask()
        others = [self.ask() for _ in range(50)]
        self.answer(b"1")

        self.assertEqual(bytes(self.successResultOf(first)), b"1")
        self.assertEqual(len(self.reads), 2)
        for other in others:
            self.assertNoResult(other)
        self.answer(b"2")
        for other in others:
            self.assertEqual(bytes(self.successResultOf(other)), b"2")
        self.assertEqual(len(self.reads), 2)

    def test_results_are_not_cached(self) -> None:
        for text in (b"1", b"2"):
            pending = self.ask()
            self.answer(text)
            self.assertEqual(bytes(self.successResultOf(pending)), text)

    def test_early_error_reaches_all_sharing_callers(self) -> None:
        self.ask()
        sharing = [self.ask(), self.ask(4.0)]
        self.answer(b"1")
        self.refuse("overloaded")

        for pending in sharing:
            error = self.failureResultOf(pending, ApiError).value
            self.assertEqual(error.code, "overloaded")
        pending = self.ask()
        self.answer(b"2")
        self.assertEqual(bytes(self.successResultOf(pending)), b"2")

    def test_callers_with_later_deadlines_retry(self) -> None:
        first = self.ask(3.0)
        early, late = self.ask(3.1), self.ask(5.0)
        self.answer(b"1")
        self.successResultOf(first)
        self.assertEqual(self.reads[-1][0], 3.1)
        self.clock.advance(3.1)
        self.refuse()

        self.failureResultOf(early, ApiError)
        self.assertNoResult(late)
        self.assertEqual(self.reads[-1][0], 5.0)
        self.clock.advance(1.9)
        self.refuse()
        self.failureResultOf(late, ApiError)
        self.assertEqual(len(self.reads), 3)
