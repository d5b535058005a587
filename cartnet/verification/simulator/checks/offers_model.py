"""A reference model of items' details, dated sales, codes and the tax table."""

from collections import defaultdict
from collections.abc import Iterable
from itertools import groupby
from typing import Any, Final

from cartnet.verification import price_model
from cartnet.verification.price_model import Json, TableRate
from cartnet.verification.workload.item_reads import Table

ITEM_FIELDS: Final = (
    *("price", "compare_at_price", "category", "extra_categories", "group"),
    *("tax", "tax_class", "weight_grams", "requires_shipping"),
    *("preorder_date", "text_field", "shipping_class", "lead_days"),
    "available_from",
)
"""The fields of an item on which an order depends."""

SELECTION_FIELDS: Final = ("categories", "groups", "items", "exclude_reduced")

_DAY_SECONDS: Final = 86_400

_JITTER_SECONDS: Final = 60
"""The time that reads use for sales goes back only by more than this."""


class OffersModel:
    """The inputs of the price model, as the inventory's log has set them.

    :ivar items: the stored fields of each item.
    :ivar edits: the time and result of each item's edits, oldest first.
    :ivar shown_at: the time at which reads evaluate the sales.
    :ivar tax_batch: the id under which ``tax_table`` was staged.
    """

    def __init__(self) -> None:
        self.items: dict[str, Json] = {}
        self.edits: dict[str, list[tuple[int, Json | None]]] = defaultdict(list)
        self.sales: dict[str, Json] = {}
        self.shown_at = 0
        self.codes: dict[str, Json] = {}
        self.tax_batch: str | None = None
        self.tax_table: list[TableRate] = []
        self._staged: dict[str, set[TableRate]] = defaultdict(set)

    def on_sale(self, item: str, at: int | None = None) -> Json:
        """Return an item with its price at a time; by default, as reads show it."""
        at = self.shown_at if at is None else at
        return price_model.on_sale(self.items[item], self.sales.values(), at)

    def tax_history(self, item: str) -> list[object]:
        """Return the successive values of an item's fields that affect its tax."""
        fields = "tax", "tax_class", "requires_shipping"
        values = (each and _given(each, fields) for _, each in self.edits[item])
        return [value for value, _ in groupby(values)]

    def resolve(self, change: Json, now: int, *, even_late: bool) -> dict[str, Any]:
        """Return a change without any sale price that it merely writes back.

        :param even_late: whether the sales that ended within a day count too.
        """
        given = _given(change, change)
        regular, old = given.pop("regular_price", None), self.items.get(given["item"])
        sales = [*self.sales.values()]
        if even_late and old and given.get("price", old["price"]) < old["price"]:
            sales += [_unending(e) for e in sales if self._has_just_ended(e, old, now)]
        if old is not None and any(
            price_model.winning_sale(old, [sale], at)
            and price_model.on_sale(old, [sale], at)["price"] == given.get("price")
            for sale in sales
            for at in (self.shown_at, now)
        ):
            del given["price"]
            if given.get("compare_at_price") == (regular or old["price"]):
                del given["compare_at_price"]
        return given if regular is None else {"price": regular, **given}

    def _has_just_ended(self, sale: Json, item: Json, now: int) -> bool:
        exclusions = [
            time
            for name, time in sale["excluded"].items()
            if not price_model.winning_sale(
                item, [{**_unending(sale), "excluded": {name: 0}}], now
            )
        ]
        end = min(exclusions, default=sale["ends_at"])
        if end is None or (exclusions and end <= sale["starts_at"]):
            return False
        return bool(now - _DAY_SECONDS < end <= self.shown_at)

    def edit(self, changes: Iterable[Json], table: Table, now: int) -> None:
        """Apply resolved changes, and remove the items that ``table`` lacks."""
        for change in changes:
            item = change["item"]
            old = self.items.get(item, {"id": item})
            self.items[item] = {**old, **_given(change, ITEM_FIELDS)}
            if field := change.get("text_field"):  # An omitted list is kept.
                choices = old.get("text_field", {}).get("choices", [])
                self.items[item] = {
                    **self.items[item],
                    "text_field": {"choices": choices, **field},
                }
            self.edits[item].append((now, self.items[item]))
        for item in self.items.keys() - table.keys():
            del self.items[item]
            self.edits[item].append((now, None))

    def is_waiting(self, item: str, now: int) -> bool:
        """Return whether customers may not order an item yet."""
        return bool(now < self.items.get(item, {}).get("available_from", 0))

    def open_items(self, table: Table, now: int) -> None:
        """Apply ``advance_item_sales``. No workload imports ``available_from``."""
        changes = [
            {"item": item, "available_from": 0}
            for item, fields in self.items.items()
            if 0 < fields.get("available_from", 0) <= now
        ]
        self.edit(changes, table, now)

    def change_sales(self, kind: str, command: Json, now: int) -> None:
        """Apply ``put_sale``, ``remove_sale`` or ``advance_sales``."""
        if now >= self.shown_at - _JITTER_SECONDS:
            now = max(now, self.shown_at)
        name = command.get("sale", "")
        old = self.sales.get(name, {})
        state = _state(old, now) if old else None
        ends_at, before = command.get("ends_at"), old.get("excluded", {})
        excluded = _excluded(before, command)
        match kind, state:
            case "advance_sales", _ if any(
                _state(each, now) != _state(each, self.shown_at)
                for each in self.sales.values()
            ):
                pass
            case "remove_sale", "scheduled":
                del self.sales[name]
            case "remove_sale", "running":
                self.sales[name] = {**old, "ends_at": now}
            case "put_sale", _ if old and command.get("if_absent"):
                return
            case "put_sale", None | "scheduled" if ends_at is None or ends_at > now:
                self.sales[name] = {
                    **old,
                    **_given(command, ("percent", *SELECTION_FIELDS)),
                    "starts_at": max(command.get("starts_at", now), now),
                    "ends_at": ends_at,
                    "excluded": dict.fromkeys(excluded, 0),
                }
            # The workload changes a sale's terms only by repeating outdated names.
            case "put_sale", _ if any(
                command.get(kind) != old.get(kind) for kind in SELECTION_FIELDS
            ):
                return
            case "put_sale", "running" if command.get("starts_at", 0) <= old[
                "starts_at"
            ] and {*before} <= {*excluded}:
                self.sales[name] = {
                    **old,
                    "ends_at": ends_at and max(ends_at, now),
                    "excluded": dict.fromkeys(excluded, now) | before,
                }
            case _:
                return
        self.shown_at = now

    def swap_categories(self, old: str, new: str) -> None:
        """Exchange two paths in the present and the past, which changes no price."""

        def swap(value: Any) -> Any:
            if isinstance(value, dict):
                return {swap(k): swap(v) for k, v in value.items()}
            if isinstance(value, list | tuple):
                return type(value)(map(swap, value))
            for one, other in ((old, new), (new, old)):
                if f"{value} > ".startswith(f"{one} > "):
                    return other + value.removeprefix(one)
            return value

        # No other text in a simulation equals the name of a category.
        for values in (self.items, self.edits, self.sales, self.codes):
            values.update(swap(values))

    def put_code(self, command: Json) -> None:
        old = self.codes.get(command["code"], {})
        kept = _given(old, (*SELECTION_FIELDS, "shipping_methods", "once_per_customer"))
        given = _given(command, command) | _given(old, ["salt"])
        self.codes[command["code"]] = kept | given

    def stage_rates(self, batch: str, rates: list[Any]) -> None:
        for country, region, postcodes, tax_class, rate, taxes_shipping, name in rates:
            self._staged[batch].update(
                TableRate(country, region, each, rate, name, tax_class, taxes_shipping)
                for each in postcodes
            )

    def switch_table(self, batch: str | None) -> None:
        self.tax_batch = batch
        self.tax_table = [] if batch is None else [*self._staged[batch]]


def _given(values: Json, names: Iterable[str]) -> dict[str, Any]:
    return {name: values[name] for name in names if values.get(name) is not None}


def _unending(sale: Json) -> Json:
    return {**sale, "starts_at": 0, "ends_at": None, "excluded": {}}


def _excluded(
    before: Iterable[tuple[str, str]], command: Json
) -> list[tuple[str, str]]:
    """Return the kinds and names that a command wants a sale to exclude."""
    return [
        (kind, name)
        for kind in ("categories", "groups", "items")
        for name in command.get(f"excluded_{kind}", [n for k, n in before if k == kind])
    ]


def _state(sale: Json, at: int) -> str:
    if price_model.is_running(sale, at):
        return "running"
    return "scheduled" if at < sale["starts_at"] else "ended"
