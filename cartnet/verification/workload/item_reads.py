"""Extracts prices and stock from responses that list all or some of the items."""

from typing import NamedTuple

from cartnet.verification.workload.history import Operation

Table = dict[str, tuple[int, int]]
"""The price and stock of each item."""


class ItemRead(NamedTuple):
    """The items in one response or event.

    :ivar ids: the item ids that were read, including ids for which no item exists; None
        if all items were read.
    :ivar is_exact: whether the prices and stock are exactly as they were at
        ``revision``. Otherwise they come from a balancer's cache, and each may be
        newer.
    """

    revision: int
    table: Table
    ids: frozenset[str] | None = None
    is_exact: bool = True

    def covers(self, item: str) -> bool:
        return self.ids is None or item in self.ids

    def matches(self, table: Table) -> bool:
        """Return whether this read agrees with a table of all items."""
        return self.table == {
            item: values for item, values in table.items() if self.covers(item)
        }

    def agrees_with(self, other: ItemRead) -> bool:
        """Return whether two reads agree on the items that both cover."""
        return all(
            self.table.get(item) == other.table.get(item)
            for item in self.table.keys() | other.table.keys()
            if self.covers(item) and other.covers(item)
        )


def item_read(operation: Operation) -> ItemRead | None:
    """Return the items in an operation's response, or None if it read no items."""
    response, args = operation.response, operation.args
    if operation.outcome != "ok" or not {"revision", "items"} <= {*response}:
        return None
    table = {each["id"]: (each["price"], each["stock"]) for each in response["items"]}
    if operation.call == "get_items":
        is_exact = operation.direct or not operation.stale
        return ItemRead(response["revision"], table, frozenset(args["ids"]), is_exact)
    if response.get("partial"):
        changed = [args["item"]] if "item" in args else []
        return ItemRead(response["revision"], table, frozenset(changed))
    return ItemRead(response["revision"], table)
