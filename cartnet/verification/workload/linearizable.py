"""A linearizability checker: Wing and Gong's search (1993) with Lowe's cache (2017).

Operations are tried in order of invocation. The search backtracks if it has already
reached the same state with the same set of operations.
"""

from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass
from typing import Final

State = Hashable
Step = Callable[[State], State | None]
"""A function that applies one operation to a model's state. It returns the new state,
or None if the operation is impossible in that state.
"""

TRIES_MAX: Final = 300_000
"""The search gives up after this many states, without a verdict."""


@dataclass(frozen=True)
class TimedStep:
    """A step of a model, with the interval in which it must take effect.

    :ivar invoked: the logical time of the invocation.
    :ivar returned: the logical time of the return, or None if the step may take effect
        at any later time, or never.
    :ivar after: the index of another step that must come first.
    :ivar description: identifies the step in error messages.
    """

    step: Step
    invoked: int
    returned: int | None
    description: object
    after: int | None = None


class _EventNode:
    """An invocation or a return, as a node of a doubly linked list.

    An invocation's ``match`` is its return.
    """

    __slots__ = ("after", "before", "match", "number")

    def __init__(self, number: int, match: _EventNode | None) -> None:
        self.number = number
        self.match = match
        self.before: _EventNode | None = None
        self.after: _EventNode | None = None


class LinearizabilitySearch:
    """A search for a legal sequential order of one object's operations.

    :ivar furthest: the length of the longest legal prefix found.
    :ivar stuck: the operation that could not follow that prefix.
    """

    def __init__(self, operations: Sequence[TimedStep], initial: State) -> None:
        self._operations = operations
        self._initial = initial
        self.furthest = 0
        self.stuck: TimedStep | None = None

    def run(self) -> bool | None:
        """Return whether the history is linearizable, or None if the search gave up."""
        head = self._events()
        required = sum(each.returned is not None for each in self._operations)
        state, done = self._initial, 0
        tried: set[tuple[int, State]] = set()
        path: list[tuple[_EventNode, State]] = []
        event = head.after
        while required:
            if event is not None and (
                event.match is not None or self._is_unfinished(event)
            ):
                operation = self._operations[event.number]
                after = operation.after
                new = None
                if after is None or done >> after & 1:
                    new = operation.step(state)
                bit = 1 << event.number
                if new is not None and (done | bit, new) not in tried:
                    if len(tried) >= TRIES_MAX:
                        return None
                    tried.add((done | bit, new))
                    path.append((event, state))
                    state, done = new, done | bit
                    required -= operation.returned is not None
                    _unlink(event)
                    event = head.after
                else:
                    event = event.after
                continue
            # This operation has returned but could not be ordered yet, so backtrack.
            if event is not None and len(path) >= self.furthest:
                self.furthest, self.stuck = len(path), self._operations[event.number]
            if not path:
                return False
            event, state = path.pop()
            done &= ~(1 << event.number)
            required += self._operations[event.number].returned is not None
            _relink(event)
            event = event.after
        return True

    def _is_unfinished(self, event: _EventNode) -> bool:
        return self._operations[event.number].returned is None

    def _events(self) -> _EventNode:
        timeline: list[tuple[int, int, _EventNode]] = []
        for number, operation in enumerate(self._operations):
            return_event = _EventNode(number, None)
            if operation.returned is not None:
                timeline.append((operation.returned, number, return_event))
            call = _EventNode(
                number, return_event if operation.returned is not None else None
            )
            timeline.append((operation.invoked, number, call))
        timeline.sort(key=lambda each: each[:2])
        head = last = _EventNode(-1, None)
        for _, _, event in timeline:
            last.after, event.before = event, last
            last = event
        return head


def _unlink(event: _EventNode) -> None:
    for each in (event, event.match):
        if each is not None:
            assert each.before is not None
            each.before.after = each.after
            if each.after is not None:
                each.after.before = each.before


def _relink(event: _EventNode) -> None:
    for each in (event.match, event):
        if each is not None:
            assert each.before is not None
            each.before.after = each
            if each.after is not None:
                each.after.before = each
