"""Lines between processes that arrive corrupt, truncated or too long."""

from twisted.trial.unittest import SynchronousTestCase

from tests.simulator.assertions import assert_reached

MARKS = (
    "a line arrived corrupt",
    "a line arrived cut short",
    "a line arrived too long",
    "an invalid message was rejected",
    "an oversized line was rejected",
)


class FrameTests(SynchronousTestCase):
    """The connection is closed, the reason is logged, and the peer reconnects."""

    def test_damaged_lines(self) -> None:
        """No damaged line is accepted, and none crashes a replica."""
        faults = ("corrupt line", "cut line", "long line")
        assert_reached(*MARKS, faults=faults, pause_seconds=0.3, target=None)
