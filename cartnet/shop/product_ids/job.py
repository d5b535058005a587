"""Keeps the product index up to date, from an app's first read until no app is left."""

from contextlib import suppress
from typing import Final, override

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import pause
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import view
from cartnet.shop.jobs.base import QUEUE_POLL_SECONDS, QueueJob
from cartnet.shop.product_ids.commands import IndexProducts, Position
from cartnet.shop.product_ids.machine import connected_at, restored_at, scan_state
from cartnet.shop.product_ids.tables import ProductIdRow

STEP_ITEMS: Final = 200
"""The number of items that one log entry scans."""

_CHANGES_MAX: Final = 1_000
"""If more items than this have changed, the whole catalogue is scanned instead."""


def next_step(tables: Tables) -> IndexProducts | None:
    """Return a command that indexes the latest changes and continues a running scan.

    Return None if the index is up to date.
    """
    scan = scan_state(tables)
    revision, restore = view.revision(tables), restored_at(tables)
    changed = None
    if scan.revision is not None and scan.restored_at == restore:
        if scan.revision == revision and scan.scanned_until is None:
            return None
        if scan.revision <= revision:
            changed = view.changed_since(tables, scan.revision, _CHANGES_MAX)
    after = "" if changed is None else scan.scanned_until
    skus = () if after is None else _skus_after(tables, after)
    until = skus[-1] if len(skus) == STEP_ITEMS else None
    changed_skus = tuple(row.item for row in changed or ())
    return IndexProducts(skus, changed_skus, Position(revision, until, restore))


def _skus_after(tables: Tables, after: str) -> tuple[str, ...]:
    """Return the next SKUs to scan, including indexed ones that have been removed."""
    indexed = "kind = 'item' AND name > ? ORDER BY name LIMIT ?"
    skus = {row.name for row in tables.select(ProductIdRow, indexed, after, STEP_ITEMS)}
    skus.update(row.item for row in view.page(tables, after, STEP_ITEMS))
    return tuple(sorted(skus)[:STEP_ITEMS])


def _due_step(tables: Tables) -> IndexProducts | None:
    if not scan_state(tables).is_complete:
        return None  # The waiting request runs the first scan.
    if connected_at(tables) is None:
        return IndexProducts(position=Position())
    return next_step(tables)


class ProductIndexJob(QueueJob):
    """Proposes ``IndexProducts`` after the catalogue has changed."""

    action = "index products"

    @override
    async def run(self) -> None:
        while True:
            is_scanning = False
            with suppress(ApiError):
                if step := await self.in_time(self._store.read(_due_step, stale=True)):
                    await self.in_time(self._store.propose(step))
                    is_scanning = bool(step.items)
            await pause(self._clock, 0 if is_scanning else QUEUE_POLL_SECONDS)
