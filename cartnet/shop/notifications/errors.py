"""The ways in which a delivery can fail."""

from __future__ import annotations

from cartnet.base.quoting import one_line


class Undelivered(Exception):
    """The receiver accepts nothing at the moment, so all its events wait.

    The message says why in one line. It is logged and replicated, so it must contain
    no customer's address and no password.

    :ivar retry_after: the number of seconds that the receiver asks us to wait.
    """

    def __init__(self, why: str, *, retry_after: float = 0.0) -> None:
        super().__init__(why)
        self.retry_after = retry_after


class ReceiverGone(Undelivered):
    """The receiver wants no more events. It is paused until somebody resumes it."""


class MailRejected(Exception):
    """One mail was not accepted, although others may be.

    The message follows the same rules as that of :class:`Undelivered`.

    :ivar permanent: whether the same mail would be rejected again.
    """

    def __init__(self, why: str, *, permanent: bool) -> None:
        super().__init__(why)
        self.permanent = permanent


def described(error: BaseException) -> str:
    """Return the first line of what an error says, or its name."""
    return one_line(str(error).partition("\n")[0] or type(error).__name__, 200)
