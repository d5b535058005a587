"""The inventory's tables for the books. They have no personal data."""

from __future__ import annotations

import msgspec

from cartnet.replication.objects.layout import stored


@stored(
    "ledger",
    "position",
    indexes=(
        "ledger_by_document ON ledger (group_id, log_index, part, lost)",
        "ledger_by_day ON ledger (day, position)",
    ),
)
class LedgerRow(msgspec.Struct, frozen=True, gc=False):
    """A numbered document. Only ``lost`` ever changes.

    :ivar position: The row's position in the ledger, starting at 1.
    :ivar group_id: The random id of the document's shard. Within that shard,
        ``log_index`` and ``part`` identify the document.
    :ivar count: The number without its prefix; null in the series ``legacy``.
    :ivar day: Its date as YYYYMMDD.
    :ivar taxes: The net amount and the tax at each rate, as JSON.
    :ivar lost: 1 if its shard no longer has it.
    """

    position: int
    group_id: str
    log_index: int
    part: int
    series: str
    count: int | None
    number: str
    day: int
    kind: str
    order_id: str
    order_number: int | None
    currency: str | None
    decimals: int
    country: str | None
    region: str | None
    taxes: str
    test: int
    lost: int = 0


@stored("invoice_series", "series")
class SeriesRow(msgspec.Struct, frozen=True, gc=False):
    """A series of numbers. The series ``legacy`` has no row.

    :ivar series: Its prefix, or ``test``.
    :ivar chosen_prefix: The prefix that the owner chose. It differs from ``series`` if
        the shop started this series after a restore.
    :ivar last_count: Its latest number without the prefix, or ``first_count - 1`` while
        it has none.
    :ivar entries: The number of its rows in the ledger.
    :ivar day: The date of its latest document as YYYYMMDD, or 0.
    """

    series: str
    chosen_prefix: str
    started_at: int
    first_count: int
    last_count: int
    entries: int = 0
    day: int = 0
