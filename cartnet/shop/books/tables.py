"""The inventory group's bookkeeping tables. They hold no personal data."""

from typing import Annotated

import msgspec

from cartnet.base import versions
from cartnet.replication.objects.layout import Since, stored


@stored(
    "ledger",
    "position",
    indexes=(
        "ledger_by_document ON ledger (group_id, log_index, part, lost)",
        "ledger_by_day ON ledger (day, position)",
        ("ledger_by_number ON ledger (number)", Since(9)),
    ),
)
class LedgerRow(msgspec.Struct, frozen=True, gc=False):
    """A numbered invoice or credit note. Only the field ``lost`` ever changes.

    :ivar position: The row's position in the ledger, starting at 1.
    :ivar group_id: The random id of the document's shard. Within that shard,
        ``log_index`` and ``part`` identify the document.
    :ivar count: The document's number without its prefix. It is null in the series
        ``legacy``, which holds the documents of orders from before the ledger existed.
    :ivar day: The document's date as YYYYMMDD.
    :ivar taxes: The net amount and the tax at each rate, as JSON.
    :ivar lost: 1 if the document is no longer stored in its shard.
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
    tax_place: Annotated[str | None, Since(versions.V9)] = None


@stored("invoice_series", "series")
class SeriesRow(msgspec.Struct, frozen=True, gc=False):
    """A series of document numbers with one prefix. The series ``legacy`` has no row.

    :ivar series: The series' name, which is its prefix or ``test``.
    :ivar chosen_prefix: The prefix that the owner chose. It differs from ``series`` if
        the shop started this series after a restore.
    :ivar last_count: The last number issued, without the prefix. It is ``first_count -
        1`` until a number is issued.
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
