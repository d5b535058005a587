"""Indexes a shard's orders in batches, newest first.

The shard's leader folds the addresses, because a state machine must not.
"""

# ruff: noqa: S608 (the SQL is made of constants)

from collections import defaultdict
from typing import Final

import msgspec

from cartnet.replication.objects.tables import Tables, padded
from cartnet.shop.api.arguments import NoArguments
from cartnet.shop.api.call import Call
from cartnet.shop.api.dispatcher import Dispatcher
from cartnet.shop.api.errors import read_timed_out
from cartnet.shop.api.request_context import RequestContext
from cartnet.shop.documents.results import DocumentSummary
from cartnet.shop.order_index.machine import IndexEntry, IndexOrders
from cartnet.shop.orders.contacts import buyer_email, fold_term
from cartnet.shop.orders.tables import (
    MAY_OWE_ON_DELIVERY,
    NOT_INDEXED,
    NOT_INDEXED_TIME,
)

BATCH_ORDERS_MAX: Final = 128

_BATCH_BYTES: Final = 64 * 1024
"""A batch is full once its terms have this size. Each counts as 64 bytes longer than it
is, which also limits their number.
"""

# Numbering a document is no change, so its order must stay outdated until then.
_REVISION: Final = """changes + documents + 1 - CASE WHEN documents = 0 THEN 0 ELSE (
  SELECT COUNT(*) - COUNT(day) FROM documents WHERE order_index = orders.log_index)
END"""

_BATCH: Final = f"""SELECT log_index, changes + documents, {_REVISION}, contact
FROM orders WHERE {NOT_INDEXED} AND placed_at IS NOT NULL
AND (lookup_revision <> {_REVISION} OR buyer_email IS NOT NULL AND contact IS NULL)
ORDER BY {NOT_INDEXED_TIME} DESC, log_index DESC LIMIT ?"""
"""Selects the newest outdated orders, except those that only wait for a number."""

_SETTLED: Final = f"""SELECT log_index FROM orders WHERE {MAY_OWE_ON_DELIVERY}
AND (SELECT 1 FROM payments WHERE payments.log_index = orders.log_index) IS NOT NULL
LIMIT ?"""
"""Selects the orders that have been paid on delivery, but lack ``is_settled``."""


class IndexProgress(msgspec.Struct, frozen=True):
    has_more: bool


INDEX_ORDERS: Final = Call(
    "index_orders", NoArguments, "replica", response=IndexProgress, group="shard"
)


def serve(dispatcher: Dispatcher) -> None:
    """Register a shard's handler of ``index_orders``."""

    async def handle(context: RequestContext[NoArguments]) -> IndexProgress:
        return IndexProgress(await index_batch(dispatcher, context.deadline))

    dispatcher.serve(INDEX_ORDERS, handle)


async def index_batch(dispatcher: Dispatcher, deadline: float) -> bool:
    """Index one batch, and return whether more wait."""
    reading = dispatcher.store.read(read_batch)
    command, has_more = await dispatcher.wait_until(deadline, reading, read_timed_out)
    if command.order_indexes:
        await dispatcher.propose(command, deadline)
    return has_more


def read_batch(tables: Tables) -> tuple[IndexOrders, bool]:
    """Return the command for the next batch, and whether another should follow."""
    tables.cursor.execute(_BATCH, (BATCH_ORDERS_MAX,))
    if not (orders := tables.cursor.fetchall()):
        settled = _find_settled(tables)
        return IndexOrders((), settled), len(settled) == BATCH_ORDERS_MAX
    terms = _read_terms(tables, padded([row[0] for row in orders]))
    entries, size = [], 0
    for index, seen, revision, contact in orders:
        if size < _BATCH_BYTES:
            own = sorted(terms[index])
            entries.append(IndexEntry(index, seen, revision, buyer_email(contact), own))
            size += sum([len(term.encode()) + 64 for term in own])
    is_full = len(orders) == BATCH_ORDERS_MAX or size >= _BATCH_BYTES
    return IndexOrders(tuple(entries)), is_full


def _find_settled(tables: Tables) -> tuple[int, ...]:
    tables.cursor.execute(_SETTLED, (BATCH_ORDERS_MAX,))
    return tuple([index for (index,) in tables.cursor.fetchall()])


def _read_terms(tables: Tables, indexes: list[int]) -> dict[int, set[str]]:
    among, cursor = f"IN ({', '.join('?' * len(indexes))})", tables.cursor
    terms: dict[int, set[str]] = defaultdict(set)
    cursor.execute(
        f"SELECT log_index, item FROM order_lines WHERE log_index {among} UNION ALL"
        f" SELECT log_index, reference FROM payments WHERE log_index {among} UNION ALL"
        f" SELECT order_index, tracking FROM order_events WHERE order_index {among}"
        " AND tracking IS NOT NULL",
        indexes * 3,
    )
    for index, term in cursor.fetchall():
        terms[index].add(fold_term(term))
    cursor.execute(
        f"SELECT order_index, content FROM documents WHERE order_index {among}", indexes
    )
    for index, content in cursor.fetchall():
        if number := msgspec.json.decode(content, type=DocumentSummary).number:
            terms[index].add(fold_term(number))
    return terms
