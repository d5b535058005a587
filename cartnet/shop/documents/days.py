"""Calendar days. The API shows ``2026-12-31``, and tables store 20261231."""

from datetime import datetime
from functools import lru_cache
from zoneinfo import ZoneInfo


def to_column(date: str) -> int:
    return int(date.replace("-", ""))


def from_column(day: int) -> str:
    return f"{day // 10_000:04}-{day // 100 % 100:02}-{day % 100:02}"


@lru_cache(16)  # Each request for a cached page asks for today's date.
def date_at(seconds: int, timezone: str) -> str:
    """Return the date of a Unix time.

    State machines must not call this, because hosts' time zone data may differ.
    """
    return datetime.fromtimestamp(seconds, ZoneInfo(timezone)).date().isoformat()
