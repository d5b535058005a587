"""TODO."""

from __future__ import annotations

from cartnet.base import versions
from cartnet.replication.objects.commands import Command


class RecordCurrency(Command, frozen=True, tag="record_currency"):
    """Record the currency that the leader is configured with."""

    since = versions.V7

    code: str | None
    decimals: int
