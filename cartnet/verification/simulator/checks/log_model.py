"""The base class of the reference models, which tracks the replicated clock."""

from typing import Any, NamedTuple

import msgspec


class Outcome(NamedTuple):
    """The production state machine's tables and result after a log entry."""

    cursor: Any
    result: object


class LogModel:
    """Decodes a log's commands in order and tracks the replicated clock.

    :ivar time: the replicated clock: the latest timestamp in the log, plus the recorded
        clock skew.
    :ivar outcome: the production code's outcome for the entry that is applied next,
        which the caller supplies. A model copies from this outcome only the values that
        the model does not predict: refunds, changes to a payment deadline, and the
        events of derived holds. Prices under saved settings are copied too, and then
        compared with the price model's. So are the refusals of ``ship_order``, swaps,
        additions and resending, which are compared with the model's reasons.
    """

    def __init__(self) -> None:
        self.time = 0
        self.outcome = Outcome(None, None)
        self._clock_skew = 0

    @property
    def date(self) -> int:
        """The wall clock time: the replicated clock minus the recorded clock skew."""
        return self.time - self._clock_skew

    def read(self, payload: bytes) -> dict[str, Any]:
        """Decode the next entry's command into a dict; advance the replicated clock."""
        stamp, command = msgspec.json.decode(payload)
        self.time = max(self.time, stamp + self._clock_skew)
        if command["do"] == "note_ahead":
            self._clock_skew += command["by"]
        found: dict[str, Any] = command
        return found
