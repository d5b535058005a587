"""The swaps' part of a shard's state machine."""

from __future__ import annotations

from typing import Final

from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.orders.swap_history.tables import OrderSwapRow
from cartnet.shop.swaps.commands import BeginSwap, FinishSwap


def _apply(
    tables: Tables, index: int, now: int, command: BeginSwap | FinishSwap
) -> CommandResult:
    raise NotImplementedError("no call proposes these commands yet")


SHARD: Final = Part((OrderSwapRow,), (_apply,))
