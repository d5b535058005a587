"""The versions of cartnet's files, tables and messages: one number for all of them.

A release speaks every version from :data:`FIRST` to :data:`NEWEST`. A group speaks the
one that an entry of its log has raised it to, once all its members can follow.
"""

from __future__ import annotations

from typing import Final

FIRST: Final = 2
"""That of release 0.1.0, which says nothing of versions."""

HANDLED: Final = 4
"""From this one on it is known what becomes of orders: paid, packed, cancelled."""

DESCRIBED: Final = 5
"""From this one on items have descriptions, pictures and variants, catalogues come in
as a whole, accounts have addresses, and people besides the operator may be staff."""

BATCHED: Final = 6
"""From this one on a row of a file's log may hold several entries."""

ROSTERS: Final = 6
"""From this one on the log says who the members of its group are."""

IDLE: Final = 6
"""From this one on sessions may end by idleness."""

V7: Final = 7
"""The version of release 0.6.0. Its new columns, tables and commands wait for it."""

NEWEST: Final = V7
"""What this release speaks at the newest; each file that it opens has this format."""
