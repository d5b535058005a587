"""Measures the cost of some reads on either engine, while a shard gains orders."""

from collections.abc import Callable, Sequence
from functools import partial
from typing import NamedTuple

from tests.postgres.orders.query_costs import count_buffers, count_steps


class GrowingShard(NamedTuple):
    """The steps that fill shard s1, which must already have one order.

    :ivar prepare: takes a cursor, and adds the orders that the reads are to find.
    :ivar grow: takes a cursor and one of ``batches``, and adds other orders.
    :ivar measure: takes a cost function and the tables. It runs after each batch.
    """

    prepare: Callable
    grow: Callable
    batches: Sequence[range]
    measure: Callable

    def measure_on_sqlite(self, shop):
        """Return the cost in steps after each batch."""
        query = shop.groups["s1"].query
        query(lambda tables: self.prepare(tables.cursor))

        def grow_and_measure(batch, tables):
            self.grow(tables.cursor, batch)
            return self.measure(count_steps, tables)

        return [query(partial(grow_and_measure, batch)) for batch in self.batches]

    async def measure_on_postgresql(self, test):
        """Return the cost in buffers after each batch, in a ``TwoProcessTestCase``."""
        cursor, costs = test.connect(autocommit=True).cursor(), []
        cursor.execute("SET search_path = s1")
        self.prepare(cursor)
        for batch in self.batches:
            self.grow(cursor, batch)
            cursor.execute("VACUUM ANALYZE")
            costs.append(await test.shard.read(partial(self.measure, count_buffers)))
        return costs
