"""The result that all state machines share.

Each feature defines its own results in its ``results.py``. Many are sent to clients
unchanged, so their field names are part of the API. Amounts are integers in minor units
(cents), and times are Unix seconds.
"""

from typing import Final

import msgspec


class NoResult(msgspec.Struct, frozen=True):
    """The result of a command that has nothing to return."""


NEEDS_VERSION: Final = "needs_version"
"""The key in a rejection's ``details`` for the format version that the command needs.

The command can succeed once the processes of older releases are shut out. A balancer
shuts them out through :mod:`cartnet.shop.shards.release_gate`, and then retries. Such a
rejection is therefore not stored under the idempotency key.
"""
