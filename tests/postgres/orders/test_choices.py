"""Choices on PostgreSQL, also while another process edits their list."""

import pytest

from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.catalogue.commands import ChangeItems, SharedChange
from cartnet.shop.catalogue.details import TextField
from tests.importer.importing_shop import ImportingShop
from tests.importer.roastery import GRIND, fields, roastery
from tests.postgres.market import markets_on
from tests.postgres.two_processes import TwoProcessTestCase, check_out
from tests.shop.choices.roastery import Choices, Roastery
from tests.shop.conftest import true_wall_clock  # noqa: F401 (a fixture)


class TestChoices(Choices):
    @pytest.fixture
    def shop(self, engine):
        with markets_on(engine):
            shop = Roastery()
            yield shop
            shop.stop()


def test_an_import_stores_its_lists_once(engine):
    with markets_on(engine):
        shop = ImportingShop()
        try:
            first, second = (shop.import_text(roastery()) for _ in range(2))

            assert list(fields(shop).values()) == [GRIND] * 3
            assert (first.added, second.unchanged) == (3, 3)
        finally:
            shop.stop()


class RaceTests(TwoProcessTestCase):
    def list_choices(self, *values):
        change = SharedChange(ids=("A",), text_field=TextField("Grind", choices=values))
        return (
            self.processes[1].groups["it"].propose(ChangeItems(None, None, (change,)))
        )

    async def test_a_checkout_that_waits_for_the_removal_of_its_value_is_refused(self):
        await self.open()
        await self.list_choices("Whole", "Fine")
        shopper = await self.shop.new_customer("s1")
        await self.shard.propose(AddToCart(shopper.session, None, "A", 1, text="Fine"))
        blocker = self.connect()
        blocker.execute("SELECT 1 FROM it.items WHERE item = 'A' FOR UPDATE")
        removal = self.list_choices("Whole")
        await self.wait_for_lock_waits(1, removal)
        checkout = check_out(shopper, None)
        await self.wait_for_lock_waits(2, checkout)
        blocker.rollback()
        await removal

        self.assertEqual((await checkout).details["reason"], "text_not_listed")
