"""Copies an order many times, and counts the cost of a query on either engine."""

import json
from types import SimpleNamespace
from unittest.mock import patch

NUMBERED = ("log_index", "number", "placed_at", "order_index", "at")


def copy_order(cursor, copies):
    """Add copies of the first order and its first event, a second apart."""
    changed = {name: f"{name} + 10 + n" for name in NUMBERED}
    changed["order_id"] = "order_id || n"
    for table in ("orders", "order_events"):
        first = f"SELECT * FROM {table} ORDER BY number LIMIT 1"
        names = [column[0] for column in cursor.execute(first).description]
        values = ", ".join(changed.get(name, f'"{name}"') for name in names)
        cursor.execute(
            f"WITH RECURSIVE copies (n) AS (SELECT {copies[0]} UNION ALL"
            f" SELECT n + 1 FROM copies WHERE n < {copies[-1]})"
            f" INSERT INTO {table} SELECT {values} FROM ({first}) AS first, copies"
        )


def count_steps(cursor, sql, values):
    steps = []
    cursor.connection.set_progress_handler(lambda: steps.append(None), 10)
    cursor.execute(sql, values).fetchall()
    cursor.connection.set_progress_handler(None, 0)
    return len(steps)


def count_buffers(cursor, sql, values):
    cursor.execute(f"EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) {sql}", values)
    plan = json.loads(cursor.fetchall()[0][0])[0]["Plan"]
    return plan["Shared Hit Blocks"] + plan["Shared Read Blocks"]


def count_read(cost_of, read, tables):
    """Return the result of a read, and the cost of all its statements."""
    cursor, costs = tables.cursor, []

    def execute(sql, values=()):
        costs.append(cost_of(cursor, sql, values))
        cursor.execute(sql, values)

    counting = SimpleNamespace(
        execute=execute, fetchall=cursor.fetchall, fetchone=cursor.fetchone
    )
    with patch.object(tables, "cursor", counting):
        return read(tables), sum(costs)
