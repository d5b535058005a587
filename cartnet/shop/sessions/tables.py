"""The table of sessions."""

from typing import Annotated

import msgspec

from cartnet.replication.objects.layout import Since, stored


@stored(
    "sessions",
    "session",
    indexes=(
        "sessions_of_user ON sessions (username, opened_index)",
        "sessions_by_end ON sessions (ends_at)",
    ),
    kept=True,
)
class SessionRow(msgspec.Struct, frozen=True, gc=False):
    """A login session.

    :ivar session: The SHA-256 of its token, in hex.
    :ivar latest: The latest time to which activity can extend the session. 0 means that
        it cannot be extended beyond ``ends_at``.
    """

    session: str
    username: str
    opened_index: int
    ends_at: int
    latest: Annotated[int, Since(6)] = 0
