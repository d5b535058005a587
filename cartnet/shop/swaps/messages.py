"""Builds the commands of a swap that pass between a shard and the inventory group.

Both storage engines (Raft replicas and PostgreSQL) use them, and so does a restore.
"""

from cartnet.shop.swaps.commands import FinishSwap, SwapBegun, SwapDecision, SwapStock


def stock_command(begun: SwapBegun) -> SwapStock:
    """Build the command that asks the inventory group to move a swap's stock."""
    group_id = begun.order.rpartition("-")[0]
    return SwapStock(group_id, begun.index, begun.swap, begun.swaps, begun.any_price)


def finish_command(begun: SwapBegun, decision: SwapDecision) -> FinishSwap:
    """Build the shard's command that applies the inventory's decision on a swap."""
    return FinishSwap(begun.order, begun.swap, decision)
