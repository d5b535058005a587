"""A restored shop waits for its owner, although its leaders keep crashing."""

from __future__ import annotations

from tests.simulator.restored_shop import LOSSES, RestoredShop


def test_every_loss_and_both_endings() -> None:
    missing = {*LOSSES, "finished", "timed out"}
    for seed in range(1, 60):
        shop = RestoredShop(seed)
        shop.play()
        missing -= shop.tally.reached.keys()
        if not missing:
            break
    assert not missing
