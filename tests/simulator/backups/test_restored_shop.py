"""A restored shop waits for its owner and settles its swaps, amid crashing leaders."""

from tests.simulator.restored_shop import LOSSES, RestoredShop
from tests.simulator.restored_swaps import RestoredSwaps


def test_every_loss_and_both_endings() -> None:
    for seed, loss in enumerate(LOSSES, 1):
        shop = RestoredShop(seed)
        shop.lose_payment(loss, is_finished=seed != 2)

        assert shop.tally.checks["P8 a review ends"] == 1


def test_stock_adds_up_whichever_group_has_more_of_the_swaps() -> None:
    missing = {
        "only the inventory had a swap",
        "only the shard had a swap",
        "a swap was pending",
    }
    for seed in range(1, 60):
        shop = RestoredSwaps(seed)
        shop.play()
        missing -= {*+shop.tally.reached}
        if not missing and seed >= 8:
            break
    assert not missing
