"""The result that all state machines share.

Each feature defines its own results in its ``results.py``. Many are sent to clients
unchanged, so their field names are part of the API. Amounts are integers in minor units
(cents), and times are Unix seconds.
"""

from __future__ import annotations

import msgspec


class NoResult(msgspec.Struct, frozen=True):
    """The result of a command that has nothing to return."""
