"""Compares the catalogue, as clients read it, with the inventory's reference model.

For the manual:

:invariant F3: Applying a subscription's events up to a given revision (version number)
    reproduces the data as it was at that revision.
:invariant C8: A product is counted once in each of its categories.
"""

from collections import defaultdict
from typing import Any, Final

import msgspec

from cartnet.base.errors import ApiError
from cartnet.base.limits import STOCK_MAX
from cartnet.replication.client.group import GroupClient
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import rules, sale_prices, size, view
from cartnet.verification import catalogue_checks
from cartnet.verification.report import ReportSection
from cartnet.verification.shop_checks import ReplayedGroup
from cartnet.verification.simulator.checks.inventory_model import InventoryModel
from cartnet.verification.simulator.cluster import SimulatedCluster
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.item_reads import ItemRead, Table, item_read
from cartnet.verification.workload.workload import Workload

_ITEMS_MAX: Final = 100
"""A limit that is higher than the number of items in any simulation."""


def shown_items(cursor: Any) -> list[dict[str, Any]]:
    """Return the items as production code reads them, including a committed import."""
    tables = Tables(cursor)
    rows, schedule = view.page(tables, "", _ITEMS_MAX), sale_prices.schedule(tables)
    items = [rules.to_response(row, schedule) for row in rows]
    return msgspec.json.decode(msgspec.json.encode(items), type=list[dict[str, Any]])


def product(item: dict[str, Any]) -> str:
    """Return the name of the product that an item belongs to."""
    return str(item.get("group") or item["id"])


def current_items(cursor: Any) -> Table:
    return {each["id"]: (each["price"], each["stock"]) for each in shown_items(cursor)}


# --- After each log entry ------------------------------------------------------------


def check_entry(model: InventoryModel, cursor: Any, index: int, tally: Tally) -> None:
    """Check the import jobs, the catalogue's size and its revision."""
    tables, jobs = Tables(cursor), model.imports
    tally.require(
        "F3 a change to the items raises the revision, at every index",
        model.at(view.revision(tables)) == model.shown,
        "after ",
        index,
        ": the revision is ",
        view.revision(tables),
    )
    if model.limits is None:
        return
    found = dict(cursor.execute("SELECT batch, state FROM import_jobs"))
    expected = {batch: job.state for batch, job in jobs.jobs.items()}
    tally.require(
        "S7 import jobs match the model, at every index",
        found.items() <= expected.items()
        and (jobs.latest is None or jobs.latest.batch in found),
        f"after {index}: {found} != {expected}",
    )
    section = ReportSection()
    catalogue_checks.check(ReplayedGroup("it", cursor, index, True), section)
    tally.require(
        "S7 the catalogue's stored size is right, at every index",
        not section.problems and size.is_small(tables) == model.is_small(model.table),
        f"after {index}: {model.table}, ",
        section.problems,
    )
    _count_rare_moments(model, index, tally)


def _count_rare_moments(model: InventoryModel, index: int, tally: Tally) -> None:
    before, reached = model.at(index - 1), tally.reached
    growth = model.is_small(before) - model.is_small(model.table)
    reached["the catalogue became large"] += growth > 0
    reached["the catalogue became small again"] += growth < 0
    if model.imports.event is not None:
        reached[model.imports.event] += 1
    if model.sold_items:
        reached["a sale during a merge"] += model.imports.state == "merging"
        reached["a sale of untracked stock"] += any(
            before[item][1] == STOCK_MAX for item in model.sold_items
        )


# --- Responses and events ------------------------------------------------------------


def check_reads(model: InventoryModel, workload: Workload, tally: Tally) -> None:
    """Check that each response and event has the model's items for its revision."""
    for watcher in workload.watchers:
        for read in watcher.states:
            tally.require(
                "F3 the inventory feed reproduces the items at each revision",
                _is_right(model, read),
                watcher.name,
                ": ",
                read,
                ", not ",
                model.at(read.revision),
            )
    for operation in workload.history.operations:
        if (shown := item_read(operation)) is not None:
            tally.require(
                "S5 an inventory read returns the items of its revision",
                _is_right(model, shown),
                operation,
                ": not ",
                model.at(shown.revision),
            )


def _is_right(model: InventoryModel, read: ItemRead) -> bool:
    table = model.at(read.revision)
    if read.ids is None:
        return read.table == table and model.is_small(table)
    if read.is_exact:
        return read.matches(table)
    later = model.since(read.revision)
    return read.table.keys() <= read.ids and all(
        any(each.get(item) == read.table.get(item) for each in later)
        for item in read.ids
    )


# --- After all faults are healed -----------------------------------------------------


def unfinished_import(cluster: SimulatedCluster) -> str | None:
    """Describe an import job that has not ended or has left rows behind, if any."""
    sql = (
        "SELECT GROUP_CONCAT(batch || ' is ' || state),"
        " (SELECT COUNT(*) FROM import_rows)"
        " FROM import_jobs WHERE state IN ('staging', 'merging')"
    )
    jobs, rows = _cursor(cluster).execute(sql).fetchone()
    return jobs or (f"{rows} staged rows are left" if rows else None)


def is_small(cluster: SimulatedCluster) -> bool:
    return size.is_small(Tables(_cursor(cluster)))


def outdated_watcher(cluster: SimulatedCluster, workload: Workload) -> str | None:
    """Describe a subscriber that does not show the final items, if any."""
    final = current_items(_cursor(cluster))
    for watcher in workload.live_watchers(is_small=is_small(cluster)):
        last = watcher.states[-1] if watcher.states else None
        if last is None or not last.matches(final):
            return f"{watcher.name} shows {last}, not {final}"
    return None


def outdated_search(cluster: SimulatedCluster, client: GroupClient) -> str | None:
    """Describe an inventory replica whose search index is out of date, if any.

    The test searches for items in stock, sorted by price. The index does both the
    filtering and the sorting, so the result shows whether it is current.
    """
    items, variants = shown_items(_cursor(cluster)), defaultdict(list)
    has_groups = any(each.get("group") for each in items)
    for each in items:
        if each["stock"]:
            variants[product(each)].append((each["price"], each["id"]))
    expected = sorted(min(each) for each in variants.values())
    # Among a product's equally cheap variants, the owner's order decides, not the id.
    lowest = {v: min(each) for each in variants.values() for v in each}
    stands_for = {v: first for v, first in lowest.items() if v[0] == first[0]}
    args = {"in_stock": True, "sort": "price"}
    for name in cluster.topology.inventory.names:
        try:
            raw = cluster.run_until_complete(
                client.call_member(name, "find_items", args)
            )
        except ApiError as error:
            return f"{name}: {error}"
        page = msgspec.json.decode(raw)
        shown = [(each["price"], each["id"]) for each in page["items"]]
        found = [stands_for.get(each, each) for each in shown]
        # Among equal prices, a group's position does not follow its variants' ids.
        is_sorted = all(
            one == other or (has_groups and one[0] == other[0])
            for one, other in zip(found, expected, strict=False)
        )
        if not is_sorted or sorted(found) != expected or page["total"] != len(expected):
            return f"{name} finds {page['total']} items, {found}, not {expected}"
    return None


def _cursor(cluster: SimulatedCluster) -> Any:
    return cluster.plain_cursor(cluster.topology.inventory.names[0])
