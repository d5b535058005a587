"""The table of lookups, and the command that indexes a batch of a shard's orders."""

from typing import Annotated, Final

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import Since, stored
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.locks import Lock
from cartnet.shop.machines.machine import Part
from cartnet.shop.orders import erased_references
from cartnet.shop.orders.contacts import fold_term
from cartnet.shop.orders.swap_history.reads import decode_swaps, done_swaps
from cartnet.shop.orders.tables import OrderRow, PaymentRow


@stored("order_lookups", "term", "placed_at", "order_index")
class LookupRow(msgspec.Struct, frozen=True, gc=False):
    """An order's SKU, tracking number, payment reference or document number.

    :ivar term: That value, with its ASCII letters in lower case.
    """

    term: str
    placed_at: int
    order_index: int


class IndexEntry(msgspec.Struct, frozen=True, array_like=True):
    """The values that find an order.

    :ivar seen: The order's ``changes`` plus its ``documents``, when it was read.
    :ivar revision: Its new ``lookup_revision``.
    """

    order_index: int
    seen: int
    revision: int
    email: str | None
    terms: list[str]


class IndexOrders(Command, frozen=True, tag="index_orders"):
    """Index placed orders, except those that have changed since they were read.

    :ivar settled: Paid orders that lack ``is_settled``, because an older release has
        recorded their payment. Counting the unpaid ones would have to skip them.
    """

    locks = (Lock.LISTED_ORDERS,)

    entries: tuple[IndexEntry, ...]
    settled: Annotated[tuple[int, ...], Since(versions.V13)] = ()

    @property
    def order_indexes(self) -> list[int]:
        return [*self.settled, *[entry.order_index for entry in self.entries]]


def _index(tables: Tables, index: int, now: int, command: IndexOrders) -> None:
    tables.load(OrderRow, command.order_indexes)
    tables.load(PaymentRow, command.settled)
    for paid in command.settled:
        if (order := tables.get(OrderRow, paid)) and tables.get(PaymentRow, paid):
            tables.put(replace(order, is_settled=1))
    lookups = {}
    for entry in command.entries:
        order = tables.get(OrderRow, entry.order_index)
        if order is None or order.placed_at is None:
            continue  # PostgreSQL has been restored since the read.
        if order.changes + order.documents == entry.seen:
            # An erasure does not count as a change.
            if order.contact is None and _has_erased_term(tables, entry):
                continue
            email = None if order.contact is None else entry.email
            tables.put(
                replace(order, buyer_email=email, lookup_revision=entry.revision)
            )
            key = order.placed_at, order.log_index
            if order.swaps:
                _index_swapped(tables, order, entry.terms)
                continue
            first = fold_term(order.lines[0].item), *key
            lookups[first] = [(term, *key) for term in entry.terms]
    if tables.is_shared:  # This saves round trips.
        tables.load(LookupRow, [row for rows in lookups.values() for row in rows])
    for first, rows in lookups.items():
        # An order without a lookup for its first SKU has none, which saves reads.
        store = tables.add if tables.get(LookupRow, first) is None else tables.put
        for row in rows:
            store(LookupRow(*row))


def _has_erased_term(tables: Tables, entry: IndexEntry) -> bool:
    """Return whether an order's payment reference was erased after it had been read."""
    payment = tables.get(PaymentRow, entry.order_index)
    if payment is None or not erased_references.is_erased(payment.reference):
        return False
    return payment.reference not in entry.terms


def _index_swapped(tables: Tables, order: OrderRow, terms: list[str]) -> None:
    """Store a swapped order's lookups, and delete those of the items that have left."""
    assert order.placed_at is not None, "only placed orders are swapped"
    key = order.placed_at, order.log_index
    for swap in done_swaps(tables, order):
        for each in decode_swaps(swap.swaps):
            tables.remove(LookupRow(fold_term(each.item), *key))
    for term in terms:
        tables.put(LookupRow(term, *key))


def remove_lookup(tables: Tables, order: OrderRow, value: str) -> None:
    """Stop a value from finding a placed order, and have the order indexed again."""
    assert order.placed_at is not None, "only placed orders are indexed"
    tables.put(replace(order, lookup_revision=0))
    # On PostgreSQL, this waits for an indexer that is adding the lookup just now.
    tables.flush()
    term = fold_term(value)
    if term != fold_term(order.lines[0].item):  # `_index` relies on that lookup.
        tables.remove(LookupRow(term, order.placed_at, order.log_index))


SHARD: Final = Part((LookupRow,), (_index,))
