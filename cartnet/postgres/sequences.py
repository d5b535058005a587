"""Keeps PostgreSQL's sequences above the values that are stored in the tables.

Each group has the sequence ``log_index``, and the inventory also has ``order_number``.
Logical replication copies the tables but no sequence. After such a move, the sequences
are *behind*: they would issue values that rows already have.
"""

from collections.abc import Iterable
from typing import NamedTuple

from cartnet.postgres.dialect import GroupCursor
from cartnet.replication.cluster.topology import BALANCERS, INVENTORY, Topology
lazy from cartnet.postgres.transaction import Transaction


class _Counter(NamedTuple):
    """A sequence, and SQL expressions for values that it must not issue again."""

    sequence: str
    used: list[str]

    @property
    def highest_used(self) -> str:
        return f"GREATEST({', '.join(['0', *self.used])})"

    @property
    def behind_condition(self) -> str:
        """An SQL condition that is true if the sequence may issue a stored value.

        A concurrent commit cannot make it true, because the rows are read from a
        snapshot that is older than the sequence's value.
        """
        last = f"(SELECT last_value - (NOT is_called)::int FROM {self.sequence})"
        return f"{last} < {self.highest_used}"


def _highest(group: str, table: str, column: str) -> str:
    return f'(SELECT MAX({column}) FROM "{group}".{table})'


def _order_numbers(topology: Topology, *, with_gaps: bool = False) -> _Counter:
    """Return the counter of order numbers. A number that staff skipped counts as used.

    :param with_gaps: whether the numbers that a restore skipped count as used too. A
        sequence below those is no sign of a moved database, because earlier releases
        left it there when they copied a shop to PostgreSQL.
    """
    used = [_highest(shard.name, "orders", "number") for shard in topology.shards]
    used.append(_highest(INVENTORY, "order_counts", "numbers"))
    if with_gaps:
        used.append(_highest(INVENTORY, "restore_review", "next_number - 1"))
    return _Counter(f'"{INVENTORY}".order_number', used)


def _log_indexes(group: str, *, with_orders: bool, scans: bool = False) -> _Counter:
    """Return the counter of a group's log indexes.

    :param with_orders: whether to read the orders and their events.
    :param scans: whether to also read the columns that have no index.
    """
    is_shard = group not in (BALANCERS, INVENTORY)
    used = []
    if group != BALANCERS:
        used.append(_highest(group, "remembered_keys", "log_index"))
        if scans:
            used.append(_highest(group, "sessions", "opened_index"))
    if is_shard and with_orders:
        # An event's number is at most the shard's counter plus a log index.
        events = _highest(group, "order_events", "number")
        used.append(f"{events} - {_highest(group, 'counters', 'revision')}")
        used.append(_highest(group, "orders", "log_index"))
    if is_shard and scans:
        used.append(_highest(group, "cart_lines", "added_index"))
    return _Counter(f'"{group}".log_index', used)


def select_highest_index(group: str) -> str:
    """Return a query for the highest log index in a group's rows."""
    return f"SELECT {_log_indexes(group, with_orders=True, scans=True).highest_used}"


def _any_behind(counters: Iterable[_Counter]) -> str:
    return f"({' OR '.join(each.behind_condition for each in counters)})"


def behind_condition(topology: Topology, group: str, *, with_orders: bool) -> str:
    """Return an SQL condition that is true if a command would use a stored value.

    :param with_orders: whether the command changes an order. Other commands do not
        read the orders, so a lock on that table does not hold them up. Those that
        do read every shard's orders, because all shards share the order numbers.
    """
    counters = [_log_indexes(group, with_orders=with_orders)]
    if with_orders:
        counters.append(_order_numbers(topology))
    return _any_behind(counters)


def are_behind(topology: Topology, transaction: Transaction) -> bool:
    """Return whether :func:`behind_condition` is true for any command."""
    counters = [_log_indexes(each.name, with_orders=True) for each in topology.groups]
    condition = _any_behind([*counters, _order_numbers(topology)])
    cursor = GroupCursor(transaction, INVENTORY)
    fetch_rows = cursor.queue(f"SELECT ({condition})::int")
    return bool(fetch_rows()[0][0])


def catch_up(topology: Topology, transaction: Transaction) -> None:
    """Raise each sequence that is behind to its highest stored value.

    No command may draw a value meanwhile, or its sequence could move backwards.
    """
    cursor = GroupCursor(transaction, INVENTORY)
    counters = [
        _log_indexes(each.name, with_orders=True, scans=True)
        for each in topology.groups
    ]
    for each in (*counters, _order_numbers(topology, with_gaps=True)):
        cursor.execute(
            f"SELECT setval('{each.sequence}', {each.highest_used})"
            f" WHERE {each.behind_condition}"
        )
