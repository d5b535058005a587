"""Moves the stock of a swap in the inventory's state machine."""

from __future__ import annotations

from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.swaps.commands import SwapDecision, SwapStock


def decide(tables: Tables, index: int, now: int, command: SwapStock) -> SwapDecision:
    raise NotImplementedError("no call proposes this command yet")


INVENTORY: Final = Part(rules=(decide,))
