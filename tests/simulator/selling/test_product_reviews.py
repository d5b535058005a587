"""Reviews and their requests survive faults, upgrades and restores."""

import pytest
from twisted.python.monkey import MonkeyPatcher

from cartnet.verification.simulator import product_reviews
from cartnet.verification.simulator.options import OPERATOR_PASSWORD
from cartnet.verification.simulator.product_reviews import SimulatedReviews
from cartnet.verification.workload.caller import ClientContext
from cartnet.verification.workload.history import OperationHistory
from cartnet.verification.workload.load_profile import LoadProfile
from cartnet.verification.workload.reviewer import SUBSCRIBERS, Reviewer
from tests.released import LATEST, source
from tests.simulator.assertions import assert_reached
from tests.simulator.profiles import BUSY_SHOP
from tests.simulator.restored_shop import LOSSES, RestoredShop

SHOP = {**BUSY_SHOP, "reviews": True, "users": 1, "starved": False}

SETTINGS = {
    "currency": "EUR",
    "shipping_methods": [{"id": "pickup", "name": "Pick", "price": 0, "pickup": True}],
    "payment_methods": [
        {"id": "bank_transfer", "days": 1, "instructions": "Pay."},
        {"id": "outside"},
    ],
}


def test_leaders_crash_and_hang(monkeypatch: pytest.MonkeyPatch) -> None:
    # A run sends only a few requests.
    monkeypatch.setattr(product_reviews, "DEFERRAL_PROBABILITY", 0.5)
    assert_reached(
        "crash leader",
        "pause",
        "a product had a rating",
        "a review was erased",
        "uploaded reviews were removed",
        "a customer objected",
        "a customer unsubscribed",
        "a review was requested",
        "a subscriber was asked",
        "a review request was deferred",
        sizes={"lb": 1, "s1": 3, "s2": 1, "it": 3},
        faults=("crash leader", "pause"),
        pause_seconds=1.0,
        **SHOP,
    )


def test_upgrade() -> None:
    assert_reached(
        "a product was reviewed",
        "uploaded reviews were removed",
        "a review was requested",
        former=source(LATEST),
        sizes={"lb": 1, "s1": 3, "it": 3},
        faults=(),
        **SHOP,
    )


class ReviewedShop(RestoredShop):
    """Loses some of a reviewer's turns in a restore or a recovery, and then runs on."""

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        cluster, self._history = self.cluster, OperationHistory()
        profile = LoadProfile(0, 0.05, 100, OPERATOR_PASSWORD)
        host = cluster.clients("reviewer"), cluster.environment("reviewer")
        random = cluster.random("reviewer")
        context = ClientContext(*host, random, self._history, self.tally, profile.scope)
        self._reviewer = Reviewer(context, profile)
        self.reviews = SimulatedReviews(cluster, self._history, self.tally)

    def lose(self, loss: str) -> None:
        cluster = self.cluster
        cluster.start()
        self._call(self._ada, "create_account", username="ada", password="password1")
        self._log_in()
        self._call(self._staff, "change_settings", expected_version=0, **SETTINGS)
        self._take_turns()
        groups = [cluster.topology.group(name) for name in LOSSES[loss]]
        survivors = [self._random.choice(group.names) for group in groups]
        cluster.kill(*survivors)
        kept = len(self._history.operations)
        self._take_turns()
        cluster.kill(*cluster.replicas)
        for name in (name for group in groups for name in group.names):
            if name not in survivors:
                cluster.world.hosts[name].disk.wipe()
        self._rebuild(survivors, is_restore=loss == "restore")
        self._forget_since(kept, loses_reviews="it" in LOSSES[loss])
        cluster.start()
        cluster.run_until_serving()
        self._reviewer.session = None
        self._take_turns()
        self._crash_for(3)
        self.reviews.check()

    def _take_turns(self) -> None:
        self.cluster.run_until_complete(self._reviewer.take_turns(10))
        self.cluster.run_for(3)

    def _forget_since(self, kept: int, *, loses_reviews: bool) -> None:
        """Excuse the lost writes, and the requests that may now be repeated."""
        self.reviews.check_requests()
        lost = {"correct_order", "erase_guest", "unsubscribe_customer"}
        if loses_reviews:
            lost.add("submit_product_review")
            self.reviews.requests.clear()
        for operation in self._history.operations[kept:]:
            if operation.call in lost:
                operation.outcome = "nothing"
        for operation in self._history.operations:
            # The subscriber's order may be lost, or the record that voided its consent.
            if operation.args.get("contact", {}).get("email") in SUBSCRIBERS:
                operation.outcome = "nothing"


@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.parametrize("loss", LOSSES)
def test_loss_of_data(loss: str, seed: int) -> None:
    shop, patches = ReviewedShop(seed), MonkeyPatcher()
    shop.reviews.add_to(patches)

    with patches:
        shop.lose(loss)

    assert shop.tally.reached["a product was reviewed"]
    assert shop.tally.reached["a review was requested"]
