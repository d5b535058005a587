"""Checks orders and items against the price model (invariants C1 to C9).

For the manual:

:invariant C1: An order's amounts and delivery time are those of an independent price
    model, at the time of its allocation.
:invariant C2: A read shows a sale's prices on all of its items or on none.
:invariant C3: The catalogue's export is changed neither by a sale, nor by a client that
    reads a sale price and writes it back.
:invariant C4: The prior price shown beside a reduced one never exceeds the lowest price
    recorded in its 30-day period; merging an import or renaming a category never
    changes it.
:invariant C5: An order uses the complete tax table that is in effect; a tax report that
    is split by place has the same totals as one that is not.
:invariant C6: A discount code reduces only the lines that it applies to.
:invariant C7: The inventory's log contains no customer's email address, postcode or
    personal text, except for the addresses that have unsubscribed.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from fractions import Fraction
from typing import Any, Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.replication.client.group import GroupClient
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import rules, sale_prices
from cartnet.shop.machines.daily_notices import UNSUBSCRIBED
from cartnet.verification import price_model
from cartnet.verification.price_model import Amounts, Json, to_rate
from cartnet.verification.simulator.checks import catalogue
from cartnet.verification.simulator.checks.committed_log import CommittedLog
from cartnet.verification.simulator.checks.effect_times import EffectTimes
from cartnet.verification.simulator.checks.inventory_model import (
    InventoryModel,
    PricedCheckout,
)
from cartnet.verification.simulator.checks.order_changes.stock import OrderKey
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import OperationHistory
from cartnet.verification.workload.item_reads import item_read

_COMPARED_FIELDS: Final = (
    *("price", "regular_price", "compare_at_price"),
    *("category", "extra_categories", "group", "shipping_class", "lead_days"),
    "available_from",
)
_EXPORT_BYTES_MAX: Final = 1_000_000

_SOON_SECONDS: Final = 6
"""The workload schedules nothing further ahead than this."""


class ItemChecker:
    """Checks the items that reads and exports show after each log entry."""

    def __init__(self, model: InventoryModel, tally: Tally) -> None:
        self._model = model
        self._tally = tally
        self._prior_prices: dict[str, int | None] = {}

    def check_entry(self, cursor: Any, index: int, command: Json) -> None:
        offers, require = self._model.offers, self._tally.require
        self._tally.reached["a checkout came too early"] += self._model.early_checkouts
        if not offers.sales:
            return
        page = rules.list_page(Tables(cursor), None, _EXPORT_BYTES_MAX)
        exported = msgspec.json.decode(msgspec.json.encode(page.items))
        require(
            "C3 sales and write-backs leave the export alone, at every index",
            _compared(exported) == _compared(offers.items.values()),
            *("after ", index, " ", command, ": ", exported, " != ", offers.items),
        )
        shown = catalogue.shown_items(cursor)
        expected = [offers.on_sale(item) for item in offers.items]
        require(
            "C2 reads show each sale on all of its items or none, at every index",
            _compared(shown) == _compared(expected),
            *("after ", index, " ", command, ": ", shown, " != ", expected),
        )
        prior_prices = {item["id"]: item.get("prior_price") for item in shown}
        if command["do"] in ("continue_import", "rename_category"):
            require(
                "C4 merging an import or renaming a category changes no prior price",
                prior_prices == self._prior_prices,
                *("after ", index, ": ", prior_prices, " != ", self._prior_prices),
            )
            is_shown = any(prior_prices.values())
            self._tally.reached["a prior price during a merge"] += is_shown
        self._prior_prices = prior_prices
        if self._model.settings.get("prior_prices"):
            for item in filter(price_model.is_reduced, shown):
                self._check_prior_price(item, index)

    def _check_prior_price(self, item: Json, index: int) -> None:
        offers = self._model.offers
        edits, sales = offers.edits[item["id"]], [*offers.sales.values()]
        at = max(offers.shown_at, edits[-1][0])
        if offers.on_sale(item["id"], at)["price"] != item["price"]:
            return  # It was edited after a start or an end that reads do not show yet.
        lowest = price_model.prior_price(edits, sales, at)
        # Once the clocks have been set back, an item may have had two prices at a time.
        if lowest is not None and self._model.date == self._model.time:
            self._tally.require(
                "C4 a prior price is never above the lowest price, at every index",
                "prior_price" in item and item["prior_price"] <= lowest,
                *("after ", index, ": ", item, " cost ", lowest, " by ", edits, sales),
            )


def _compared(items: Iterable[Json]) -> dict[str, list[object]]:
    return {
        item["id"]: [item.get(name) or None for name in _COMPARED_FIELDS]
        for item in items
    }


def check_checkout(
    model: InventoryModel, checkout: PricedCheckout, index: int, tally: Tally
) -> None:
    """Compare the inventory's decision on a checkout with the price model's."""
    decision, expected = checkout.decision, checkout.expected
    details = "at ", index, ": ", checkout, " under ", model.settings
    if decision["type"] == "declined":
        reason = decision["reason"]
        tally.reached[f"a checkout was declined with {reason}"] += 1
        tally.require(
            "C1 a checkout is declined only for one of the model's reasons",
            (reason.startswith("payment_") and reason != "payment_missing")
            or (isinstance(expected, set) and reason in expected),
            *details,
        )
        return
    tally.require(
        "C5 an order uses the tax table that is in effect",
        checkout.tax_batch == model.offers.tax_batch
        or "country" not in checkout.choice,
        *details,
    )
    is_right = isinstance(expected, Amounts) and expected.total == decision["total"]
    if decision["type"] == "taken":
        found = _amounts(decision)
        is_right = found == expected
        for item, (_, _, discount) in zip(checkout.items, found.lines, strict=True):
            if not price_model.is_selected(item, checkout.code):
                tally.reached["a code left out a line"] += 1
                tally.require(
                    "C6 unselected lines get no discount", not discount, *details
                )
            tally.reached["a line had a sale price"] += "regular_price" in item
            is_early = item != model.offers.on_sale(item["id"])
            tally.reached["a checkout was ahead of the shown sales"] += is_early
        tally.reached["an order was taxed by postcode"] += bool(found.tax_place)
        tally.reached["an order had a delivery time"] += bool(found.days)
        tally.reached["an order paid a surcharge"] += any(
            each["id"] == found.shipping_method
            and each["price"] < found.shipping
            and checkout.choice.get("shipping_price") is None
            for each in model.settings.get("shipping_methods", ())
        )
    prices = [line["price"] for line in decision["lines"]]
    tally.require(
        "C1 an order pays the model's prices at the time of its allocation",
        is_right and prices == [item["price"] for item in checkout.items],
        *details,
        model.offers.tax_table,
    )


def _amounts(decision: Json) -> Amounts:
    breakdown = decision["breakdown"]
    return Amounts(
        decision["total"],
        [(amount, to_rate(rate), off) for amount, rate, off in breakdown["lines"]],
        breakdown.get("shipping_method", {}).get("id"),
        decision.get("shipping", 0),
        {
            Fraction(each["rate"]): (each["net"], each["tax"])
            for each in breakdown.get("taxes", ())
            if each["net"] or each["tax"]
        },
        breakdown.get("tax_place"),
        price_model.days_of(breakdown.get("shipping_method", {})),
    )


# --- Whole logs and histories --------------------------------------------------------


def _commands(log: CommittedLog) -> Iterator[tuple[int, Json]]:
    """Yield the index and command of each entry that reaches the state machine."""
    for index, (_, payload) in sorted(log.committed.items()):
        if payload.startswith(b"["):
            yield index, msgspec.json.decode(payload)[1]


def read_contacts(shards: Iterable[CommittedLog]) -> dict[OrderKey, Json]:
    """Return each checkout's contact details and address fields, in one dict."""
    contacts: dict[OrderKey, Json] = {}
    for log in shards:
        group_id = ""
        for index, command in _commands(log):
            if command["do"] == "found":
                group_id = group_id or command["group_id"]
            elif command["do"].startswith("begin_") and command.get("contact"):
                contact = msgspec.json.decode(command["contact"])
                contacts[group_id, index] = contact | contact.get("postal_address", {})
    return contacts


def check_privacy(
    inventory: CommittedLog, contacts: Mapping[OrderKey, Json], tally: Tally
) -> None:
    """Search the inventory's log for customers' details, except in the owner's data."""
    emails = {each["email"].lower() for each in contacts.values() if "email" in each}
    postcodes = {
        each["postcode"][:5] for each in contacts.values() if "postcode" in each
    }
    unsubscribed = {
        command["email"]
        for _, command in _commands(inventory)
        if command["do"] == "record_unsubscribe"
    }
    for index, command in _commands(inventory):
        if command["do"] not in ("stage_tax_rates", "save_settings"):
            allowed = unsubscribed if _is_about_unsubscribes(command) else set()
            texts = " ".join(each for each in _texts(command) if each not in allowed)
            # A document's id, such as 1010-0, can begin like a postcode.
            words = re.findall(r"(?<![\w-])\w++(?!-\d\d?\b)", texts)
            tally.require(
                "C7 the inventory's log holds no customer's email address or postcode",
                postcodes.isdisjoint(words)
                and not any(each in texts.lower() for each in emails),
                *("at ", index, ": ", command),
            )


def check_texts(
    inventory: CommittedLog, shards: Iterable[CommittedLog], tally: Tally
) -> None:
    """Check that no text from a cart has reached the inventory's log.

    A command that sets an item's text field is exempt, because it may list a choice
    that a customer then selects.
    """
    entered = {
        command["text"]
        for log in shards
        for _, command in _commands(log)
        if command["do"] == "add_to_cart" and "text" in command
    }
    for index, command in _commands(inventory):
        tally.require(
            "C7 the inventory's log holds no personal text",
            "text_field" in command or entered.isdisjoint(_texts(command)),
            *("at ", index, ": ", command),
        )


def _is_about_unsubscribes(command: Json) -> bool:
    return command["do"].endswith("_unsubscribe") or command.get("kind") == UNSUBSCRIBED


def _texts(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list):
        for each in value.values() if isinstance(value, dict) else value:
            yield from _texts(each)


def check_freshness(
    history: OperationHistory, model: InventoryModel, times: EffectTimes, tally: Tally
) -> None:
    """Check that no linearizable read misses a change that was applied before it.

    This covers sale prices, which the search for a linearization cannot predict.
    """
    for operation in history.operations:
        if not operation.stale and (read := item_read(operation)) is not None:
            change = model.next_change(read.revision)
            applied_at = None if change is None else times.interval(change)[1]
            tally.require(
                "S5 C2 a read shows the prices that were in effect when it began",
                applied_at is None or applied_at > operation.invoked,
                *(operation, " misses entry ", change),
            )


# --- After all faults are healed -----------------------------------------------------


def unshown_boundary(cluster: SimulatedCluster) -> str | None:
    """Describe a sale's start or end, or an opening, that reads have yet to show."""
    name = cluster.topology.inventory.names[0]
    shown = sale_prices.schedule(Tables(cluster.plain_cursor(name)))
    soon = int(cluster.world.hosts[name].environment.wall()) + _SOON_SECONDS
    for sale in shown.sales:
        if any(shown.at < (at or 0) <= soon for at in (sale.starts_at, sale.ends_at)):
            return f"{sale} is shown as of {shown.at}"
    for item in catalogue.shown_items(cluster.plain_cursor(name)):
        if 0 < item.get("available_from", 0) <= soon:
            return f"{item} still waits"
    return None


def miscounted_category(cluster: SimulatedCluster, client: GroupClient) -> str | None:
    """Describe a replica that does not count each product once per category, if any."""
    names = cluster.topology.inventory.names
    listed = {
        (path, catalogue.product(item))
        for item in catalogue.shown_items(cluster.plain_cursor(names[0]))
        for path in price_model.categories(item)
    }
    expected = Counter(path for path, _ in listed)

    def ask(name: str, call: str, **args: str) -> Any:
        sent = client.call_member(name, call, args)
        return msgspec.json.decode(cluster.run_until_complete(sent))

    for name in names:
        try:
            categories = ask(name, "list_categories")["categories"]
            pages = {
                path: ask(name, "find_items", category=path)
                for path in sorted(expected)
            }
        except ApiError as error:
            return f"{name}: {error}"
        for found in (
            {each["path"]: each["products"] for each in categories},
            {path: len(page["items"]) for path, page in pages.items()},
            {path: page["total"] for path, page in pages.items()},
        ):
            if found != expected:
                return f"{name} counts {found}, not {expected}"
    return None
