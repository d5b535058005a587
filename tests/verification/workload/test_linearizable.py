"""Tests for the linearizability checker, using a read/write register."""

import itertools
from typing import Any

from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.verification.workload.linearizable import LinearizabilitySearch, TimedStep


def write(value: int, invoked: int, returned: int | None, **more: Any) -> TimedStep:
    return TimedStep(lambda _: value, invoked, returned, f"write {value}", **more)


def read(value: int, invoked: int, returned: int, **more: Any) -> TimedStep:
    def step(state: Any) -> Any:
        return state if state == value else None

    return TimedStep(step, invoked, returned, f"read {value}", **more)


class SearchTests(SynchronousTestCase):
    """Each test checks histories of a register whose initial value is 0."""

    def is_linearizable(self, *operations: TimedStep) -> bool | None:
        return LinearizabilitySearch(operations, 0).run()

    def test_sequential_operations(self) -> None:
        """A read that follows a write must return that write's value."""
        self.assertTrue(self.is_linearizable(write(1, 1, 2), read(1, 3, 4)))
        self.assertFalse(self.is_linearizable(write(1, 1, 2), read(0, 3, 4)))

    def test_concurrent_operations(self) -> None:
        """Concurrent writes may take effect in either order, but reads must agree."""
        first, second = write(1, 1, 5), write(2, 2, 6)
        self.assertTrue(self.is_linearizable(first, second, read(1, 7, 8)))
        self.assertTrue(self.is_linearizable(first, second, read(2, 7, 8)))
        self.assertFalse(
            self.is_linearizable(first, second, read(1, 7, 8), read(2, 9, 10))
        )

    def test_unknown_outcome(self) -> None:
        """A write with an unknown outcome takes effect once after its invocation, or
        never.
        """
        unknown = write(1, 1, None)
        self.assertTrue(self.is_linearizable(unknown, read(0, 2, 3)))
        self.assertTrue(self.is_linearizable(unknown, read(0, 2, 3), read(1, 4, 5)))
        self.assertFalse(self.is_linearizable(unknown, read(1, 2, 3), read(0, 4, 5)))
        late = write(1, 6, None)
        self.assertFalse(self.is_linearizable(late, read(1, 4, 5)))

    def test_in_sequence(self) -> None:
        """A step's ``after`` constraint overrides what its times allow."""
        operations = write(1, 1, 4), read(0, 2, 3)
        self.assertTrue(self.is_linearizable(*operations))
        follows = read(0, 2, 3, after=0)
        self.assertFalse(self.is_linearizable(operations[0], follows))

    def test_failed_search_names_the_stuck_operation(self) -> None:
        search = LinearizabilitySearch((write(1, 1, 2), read(0, 3, 4)), 0)

        self.assertFalse(search.run())
        assert search.stuck is not None
        self.assertEqual(search.stuck.description, "read 0")

    @given(
        st.lists(
            st.tuples(st.booleans(), st.integers(0, 2), st.integers(0, 9)),
            max_size=5,
        ),
        st.randoms(use_true_random=False),
    )
    def test_result_matches_brute_force(self, drawn: list[Any], random: Any) -> None:
        operations = []
        moments = list(range(2 * len(drawn)))
        random.shuffle(moments)
        for number, (writes, value, chance) in enumerate(drawn):
            start, end = sorted(moments[2 * number : 2 * number + 2])
            if writes:
                operations.append(write(value, start, None if chance == 0 else end))
            else:
                operations.append(read(value, start, end))

        self.assertEqual(self.is_linearizable(*operations), _brute_force(operations))


def _brute_force(operations: list[TimedStep]) -> bool:
    sure = [each for each in operations if each.returned is not None]
    maybe = [each for each in operations if each.returned is None]
    for count in range(len(maybe) + 1):
        for some in itertools.combinations(maybe, count):
            if any(map(_is_legal_order, itertools.permutations([*sure, *some]))):
                return True
    return False


def _is_legal_order(order: tuple[TimedStep, ...]) -> bool:
    state: Any = 0
    for place, operation in enumerate(order):
        for later in order[place + 1 :]:
            if later.returned is not None and later.returned < operation.invoked:
                return False
        state = operation.step(state)
        if state is None:
            return False
    return True
