"""Decides when an undelivered mail is retried, and when it has failed."""

from typing import Final

from cartnet.shop.notifications.errors import MailRejected, Undelivered

RETRY_SECONDS_MIN: Final = 60
RETRY_SECONDS_MAX: Final = 3600
"""The bounds of the delay before a mail is retried. Between them, the delay equals the
time since the first attempt.
"""

GIVE_UP_SECONDS: Final = 5 * 24 * 3600
"""A mail that is still deferred after this long has failed (RFC 5321, 4.5.4.1)."""

FAILED_KEPT_SECONDS: Final = 30 * 24 * 3600


def after_failure(
    error: MailRejected | Undelivered, first_tried_at: int, now: int
) -> tuple[bool, int]:
    """Return whether to give up on a mail, and the time of its next step.

    That step is deletion if the mail is given up, and otherwise another attempt.
    """
    waited = now - first_tried_at
    # Only a rejected mail is given up. While the server is unreachable, mails are
    # retried indefinitely.
    if isinstance(error, MailRejected) and (
        error.permanent or waited >= GIVE_UP_SECONDS
    ):
        return True, now + FAILED_KEPT_SECONDS
    return False, now + min(max(waited, RETRY_SECONDS_MIN), RETRY_SECONDS_MAX)
