"""A reference model of the inventory, written without SQL or production code."""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from fractions import Fraction
from math import floor
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from cartnet.base.limits import STOCK_MAX
from cartnet.verification.simulator.checks.log_model import LogBook
from cartnet.verification.simulator.checks.order_model import Bought
from cartnet.verification.workload import scope as share

if TYPE_CHECKING:
    from cartnet.verification.workload.watcher import Table

FRESH: Final = {item: (price, stock) for item, price, stock in share.FRESH}
"""The price and stock of each item in a new inventory."""

DAY_SECONDS: Final = 24 * 3600


class TokenBook(NamedTuple):
    """An API token's name, permissions and expiry time."""

    name: str
    rights: set[str]
    ends_at: int


class InventoryBook(LogBook):
    """The inventory's expected state, with its item table at every index.

    :ivar table: the price and stock of each item.
    :ivar sold: the units of each item allocated to orders and not restocked.
    :ivar allocations: the stock allocated to each order.
    :ivar returned: for each restocked order, the log index of the restock.
    :ivar feed: the shard id and event number of each order feed event, from offset 1.
    :ivar subscriber_offsets: the last feed offset delivered to each subscriber.
    :ivar tokens: the API tokens, by hash.
    :ivar accounts: the password hash and creation key of the operator, once it exists.
    :ivar keys: the call for which each of the operator's idempotency keys was used.
    """

    def __init__(self) -> None:
        super().__init__()
        self.table: Table = {}
        self.sold: dict[str, int] = defaultdict(int)
        self.takings: dict[tuple[str, int], Bought] = {}
        self.returned: dict[tuple[str, int], int] = {}
        self.places: list[tuple[str, int]] = []
        self.receivers: dict[str, int] = {}
        self.tokens: dict[str, TokenBook] = {}
        self.accounts: dict[str, tuple[str, str | None]] = {}
        self.keys: dict[str, str] = {}
        self._founded = False
        self._refused: set[tuple[str, int]] = set()
        self._finished: dict[str, int] = defaultdict(int)
        self._staged: dict[str, dict[int, Any]] = defaultdict(dict)
        self._placed: dict[str, int] = defaultdict(int)
        self._numbers = 0
        self._sessions: set[str] = set()
        self._indexes: list[int] = [0]
        self._tables: list[Table] = [{}]

    def at(self, revision: int) -> Table:
        """Return the item table as of ``revision``."""
        return self._tables[bisect_right(self._indexes, revision) - 1]

    def apply(self, index: int, payload: bytes) -> None:
        command = self.read(payload)
        what = command.pop("do")
        if what == "found":
            if not self._founded:
                self._founded = True
                self.table = dict(FRESH)
        elif what == "set_operator_password":
            if not self.accounts or command.get("replace"):
                self.accounts["operator"] = command["password_hash"], None
        elif self._founded and what not in ("note_ahead", "record_currency"):
            self._do(index, what, command)
        if self.table != self._tables[-1]:
            self._indexes.append(index)
            self._tables.append(dict(self.table))

    def _do(self, index: int, what: str, command: dict[str, Any]) -> None:
        match what:
            case "open_session":
                account = self.accounts.get(command["username"])
                if account is not None and account[0] == command["password_hash"]:
                    self._sessions.add(command["session"])
            case "close_session":
                self._sessions.discard(command["session"])
            case "take":
                self._take(**command)
            case "take_back":
                self._take_back(index, command["group_id"], command["index"])
            case "place_events":
                group_id = command["group_id"]
                for number in range(self._placed[group_id], command["events"]):
                    self.places.append((group_id, number + 1))
                    self._placed[group_id] = number + 1
            case "note_receiver":
                name, place = command["name"], command.get("place", 0)
                known = self.receivers.get(name)
                first = len(self.places)
                self.receivers[name] = first if known is None else max(known, place)
            case "create_token" | "remove_token":
                if command["session"] in self._sessions:
                    self._manage(what, command)
            case "stage_items" | "import_items":
                if self._may_change(command["session"]):
                    self._import(what, command)
            case "set_stock":
                self._change(what, command)
            case _:
                self._once(what, command)

    def _manage(self, what: str, command: dict[str, Any]) -> None:
        if command["key"] is not None:
            self.keys[command["key"]] = what
        named = [
            token
            for token, book in self.tokens.items()
            if book.name == command["name"] and book.ends_at > self.time
        ]
        if what == "remove_token":
            for token in named:
                del self.tokens[token]
        elif not named:
            ends_at = self.time + command["days"] * DAY_SECONDS
            book = TokenBook(command["name"], {*command["rights"]}, ends_at)
            self.tokens[command["token"]] = book

    def _import(self, what: str, command: dict[str, Any]) -> None:
        """Stage part of a catalogue import, or apply the import once all parts are
        staged.
        """
        if command["key"] is not None:
            self.keys[command["key"]] = what
        parts = self._staged[command["batch"]]
        if what == "stage_items":
            parts[command["part"]] = command["items"]
        elif [*sorted(parts)] == [*range(command["parts"])]:
            table = dict(self.table)
            for item in (item for part in sorted(parts) for item in parts[part]):
                _, count = table.get(item["item"], (0, 0))
                table[item["item"]] = item["price"], item.get("stock", count)
            self.table = table
            parts[-1] = []  # Prevent the batch from being imported twice.

    def _may_change(self, session: str | None) -> bool:
        if session is None or session in self._sessions:
            return True
        token = self.tokens.get(session)
        return (
            token is not None
            and token.ends_at > self.time
            and "catalogue" in token.rights
        )

    def _once(self, what: str, command: dict[str, Any]) -> None:
        session, key = command.pop("session"), command.pop("key")
        if not self._may_change(session):
            return
        if key is not None:
            if key in self.keys:
                return
            self.keys[key] = what
        self._change(what, command)

    def _change(self, what: str, command: dict[str, Any]) -> None:
        table = dict(self.table)
        item = command.get("item", "")
        match what:
            case "put_item":
                table[item] = command["price"], command["stock"]
            case "change_item" if item in table:
                price, count = table[item]
                given = command["price"], command["stock"]
                table[item] = (
                    price if given[0] is None else given[0],
                    count if given[1] is None else given[1],
                )
            case "remove_item":
                table.pop(item, None)
            case "change_stock" if item in table:
                price, count = table[item]
                if count + command["quantity_change"] >= 0:
                    table[item] = price, count + command["quantity_change"]
            case "set_stock" if item in table:
                table[item] = table[item][0], command["stock"]
            case "reset_inventory":
                table = dict(FRESH)
        self.table = table

    def _take(
        self,
        group_id: str,
        index: int,
        lines: list[dict[str, Any]],
        expected_total: int | None,
        finished: int,
        numbered: bool = False,
        shipping: int | None = None,
        shipping_free_from: int | None = None,
        tax: int | None = None,
    ) -> None:
        self._finished[group_id] = max(self._finished[group_id], finished)
        order = group_id, index
        if order in self.takings:
            return
        if index <= self._finished[group_id] or order in self._refused:
            return
        wanted = [(line["item"], line["quantity"]) for line in lines]
        if any(self.table.get(item, (0, 0))[1] < count for item, count in wanted):
            self._refused.add(order)
            return
        priced = [(item, count, self.table[item][0]) for item, count in wanted]
        total = sum(count * price for _, count, price in priced)
        if shipping and shipping_free_from is not None and total >= shipping_free_from:
            shipping = 0
        total += shipping or 0
        if expected_total not in (None, total):
            self._refused.add(order)
            return
        number = None
        if numbered:
            number = self._numbers = self._numbers + 1
        if tax is not None:
            tax = round_half_up(Fraction(total * tax, 10_000 + tax))
        self.takings[order] = Bought(total, priced, number, shipping, tax)
        for item, count, price in priced:
            self.table[item] = price, self.table[item][1] - count
            self.sold[item] += count

    def _take_back(self, at: int, group_id: str, index: int) -> None:
        order = group_id, index
        if order not in self.takings or order in self.returned:
            return
        self.returned[order] = at
        for item, count, _ in self.takings[order].lines:
            self.sold[item] -= count
            if item in self.table:
                price, stock = self.table[item]
                self.table[item] = price, min(stock + count, STOCK_MAX)


def round_half_up(share: Fraction) -> int:
    return floor(share + Fraction(1, 2))
