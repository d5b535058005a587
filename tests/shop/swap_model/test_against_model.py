"""The replicas' state machines agree with the model, to the unit and the cent."""

from itertools import count

import pytest
from twisted.internet.defer import Deferred

from tests.shop.market import Market
from tests.shop.swap_model.walk import SITUATIONS, Walk


@pytest.fixture
def shop():
    shop = Market()
    yield shop
    shop.stop()


def walk(shop, seed, steps):
    keys = count()

    async def ask(call, session, **args):
        return shop.ask(call, session, key=f"k{next(keys)}", **args)

    walk = Walk(ask, shop.operator, seed)
    shop.wait(Deferred.fromCoroutine(walk.run(steps)))
    return walk.model


@pytest.mark.standard
def test_short_walk(shop):
    assert walk(shop, seed=0, steps=200).seen["swap_items"]


@pytest.mark.full
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_long_walk(shop, seed):
    assert SITUATIONS - set(walk(shop, seed, steps=1_000).seen) == set()
