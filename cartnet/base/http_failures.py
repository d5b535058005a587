"""Reads why an outgoing HTTP request failed, and when to try it again."""

from datetime import UTC
from email.utils import parsedate_to_datetime


def unwrap_error(error: Exception) -> Exception:
    """Unwrap the error that Twisted wraps when a request fails part-way."""
    reasons = getattr(error, "reasons", None)
    return reasons[0].value if reasons else error


def retry_after_seconds(header: str, now: float) -> float:
    """Return the delay in seconds that a Retry-After header gives (RFC 9110), or 0."""
    if header.isascii() and header.isdigit():
        return float(header)
    try:
        date = parsedate_to_datetime(header)
    except ValueError, OverflowError:
        return 0.0
    return max(0.0, date.replace(tzinfo=date.tzinfo or UTC).timestamp() - now)
