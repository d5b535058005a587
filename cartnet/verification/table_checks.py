"""Checks the groups' final state, for both ``cartnet check`` and the simulator.

The checks cover guarantees S6 to S9, B1 to B4, P7 and W1. They need only each group's
state tables, at the newest format version.
"""

from collections.abc import Mapping
from typing import Final

from cartnet.ops.output import count
from cartnet.replication.cluster.topology import Topology
from cartnet.verification import (
    catalogue_checks,
    dispute_checks,
    document_checks,
    ledger_checks,
    money_checks,
    order_change_checks,
    order_checks,
    restock_checks,
    shop_checks,
    withdrawal_checks,
)
from cartnet.verification.report import CheckReport
from cartnet.verification.shop_checks import ReplayedGroup

GUARANTEES: Final = ("S6", "S7", "S8", "S9", "B1", "B2", "B3", "B4", "P7", "W1")
"""The report sections that :func:`check` fills in."""


def check(
    topology: Topology, groups: Mapping[str, ReplayedGroup], report: CheckReport
) -> None:
    """Check that the groups' tables are consistent with each other.

    :param groups: the available groups, by name. Checks that need a missing group are
        skipped.
    """
    shards = [groups[each.name] for each in topology.shards if each.name in groups]
    inventory = groups.get(topology.inventory.name)
    directory = groups.get(topology.balancers.name)
    if inventory is not None:
        with report["S7"].reading("the inventory"):
            allocations = shop_checks.check_stock(inventory, report["S7"])
            items = catalogue_checks.check(inventory, report["S7"])
            summary = f"{count(items, 'item')}, {count(allocations, 'allocation')}"
            report["S7"].summary = summary
        restock_checks.check_inventory(inventory, report["S7"])
        order_change_checks.check_inventory(inventory, report["S7"])
        money_checks.check_codes(inventory, report["S8"])
        ledger_checks.check(shards, inventory, report)
    if not shards:
        return
    shard_names = ", ".join(shard.name for shard in shards)
    all_shards = len(shards) == len(topology.shards)

    keys = shop_checks.check_idempotency(shards, report["S6"])
    report["S6"].summary = f"{count(keys, 'key')} stored"

    placed, pending = shop_checks.check_checkouts(
        shards, inventory, report["S8"], all_shards=all_shards
    )
    order_checks.check(shards, inventory, report["S8"])
    for shard in shards:
        money_checks.check_orders(shard, report["S8"])
        order_change_checks.check_shard(shard, report["S8"])
        if inventory is not None:
            restock_checks.check_refunds(shard, inventory, report["S8"])
            order_change_checks.compare_swaps(shard, inventory, report["S8"])
            order_change_checks.compare_exchanges(shard, inventory, report["S8"])
    report["S8"].summary = (
        f"{count(placed, 'order')} placed and {pending} pending on {shard_names}"
        + ("" if inventory else "; no inventory to compare")
    )
    if pending:
        report["S8"].notes.append(
            f"{count(pending, 'order')} pending: the shard's next leader finishes"
            " interrupted checkouts"
        )

    document_checks.check(shards, report)
    dispute_checks.check(shards, report["P7"])
    withdrawal_checks.check(shards, report["W1"])

    with report["S9"].reading("usernames"):
        users, entries = shop_checks.check_usernames(shards, directory, report["S9"])
        summary = f"{count(users, 'username')} on {shard_names}"
        if directory is not None:
            summary += f", {entries:,} in the directory"
        report["S9"].summary = summary
    with report["S9"].reading("the accounts' orders on other shards"):
        shop_checks.check_aliases(shards, report["S9"], all_shards=all_shards)
