"""Checkouts on PostgreSQL use sales, the tax table and the rules of codes."""

from pathlib import Path
from typing import Any

import msgspec
from twisted.internet.defer import Deferred

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.orders import contacts
from cartnet.shop.pricing.results import Choice
from cartnet.shop.sales.commands import PutSale
from cartnet.shop.settings.entries import TaxRate
from cartnet.shop.settings.model import Settings
from cartnet.shop.tax_table.commands import StagedRate, StageTaxRates, SwitchTaxTable
from tests.postgres.copied_shop import GROUPS
from tests.postgres.shop import LoggedInCustomer, record_round_trips
from tests.postgres.two_processes import TwoProcessTestCase, save
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient

OHIO = Settings(
    prices_include_tax=False,
    tax_rates=(TaxRate(country="US", region="OH", tax_class="standard", rate="5"),),
)
COLUMBUS = PostalAddress(
    name="Ada", line1="1 Main St", region="OH", postcode="43215", country="US"
)
RATE = StagedRate("US", "OH", ("432*",), "standard", "8", True, "Franklin")
SWITCH = SwitchTaxTable(None, None, "batch", 1)


def check_out(shopper: LoggedInCustomer, code: str | None = None) -> Deferred[Any]:
    contact = contacts.encode(contacts.StoredContact(postal_address=COLUMBUS))
    choice = Choice("US", "OH", discount_code=code)
    return shopper.store.propose(
        BeginCheckout(
            shopper.session, None, None, contact=contact, decimals=2, choice=choice
        )
    )


class PriceTests(TwoProcessTestCase):
    """Item A costs 1.00, and item B 2.50."""

    async def change(self, *commands: Any) -> None:
        """Apply commands in the process that does not serve the customer."""
        for command in commands:
            result = await self.processes[1].groups["it"].propose(command)
            self.assertNotIsInstance(result, CommandRejected)

    async def buy(self, code: str | None = None) -> tuple[int, int]:
        """Buy both items, and return the total and the number of round trips."""
        (shopper,) = await self.shoppers(1, "AB")
        with record_round_trips() as batches:
            order = await check_out(shopper, code)
        return order.total, len(batches) - 1  # One drains the backlog.

    async def test_only_a_tax_table_costs_a_round_trip(self) -> None:
        await self.open()
        await self.change(save(OHIO), StageTaxRates("batch", (RATE,)))
        await self.buy()
        self.assertEqual(await self.buy(), (368, 3))

        await self.change(
            PutSale(None, None, "sale", "20", items=("B",)),
            PutDiscount(None, None, "ALL", amount=999, exclude_reduced=True),
        )
        self.assertEqual(await self.buy("ALL"), (210, 3))
        self.assertEqual(await self.buy(), (315, 3))

        await self.change(SWITCH)
        self.assertEqual(await self.buy(), (324, 4))

    async def test_checkout_that_waits_for_a_switch_uses_the_new_table(self) -> None:
        await self.open()
        await self.change(save(OHIO), StageTaxRates("batch", (RATE,)))
        (shopper,) = await self.shoppers(1)
        blocker = self.connect()
        blocker.execute("LOCK TABLE it.tax_table IN SHARE MODE")
        switching = self.processes[1].groups["it"].propose(SWITCH)
        await self.wait_for_lock_waits(1, switching)
        placing = check_out(shopper)
        await self.wait_for_lock_waits(2, placing)
        blocker.rollback()

        await switching
        self.assertEqual((await placing).total, 108)


def test_replicas_and_their_restored_backup_charge_the_same(
    tmp_path: Path, engine: str
) -> None:
    backup, batch = str(tmp_path / "shop.backup"), "a" * 32
    post = {"name": "Post", "countries": ["US"]}
    calls = {
        "change_settings": {
            "expected_version": 0,
            "prices_include_tax": False,
            "tax_rates": msgspec.to_builtins(OHIO.tax_rates),
            "shipping_methods": [
                {**post, "id": "local", "price": 1, "regions": ["US-HI"]},
                {**post, "id": "ground", "price": 300},
            ],
        },
        "stage_tax_rates": {"batch": batch, "rates": [msgspec.structs.asdict(RATE)]},
        "switch_tax_table": {"batch": batch, "rows": 1},
        "put_sale": {"sale": "sale", "percent": "20", "items": ["B"]},
        "put_discount": {"code": "ALL", "amount": 999, "exclude_reduced": True},
    }

    def totals(cluster: Any, name: str) -> list[int]:
        args = {
            "address": msgspec.to_builtins(COLUMBUS) | {"city": "Columbus"},
            "discount_code": "ALL",
        }
        with RetryingClient(name, cluster.balancers) as customer:
            customer.sign_up()
            for item in "AB":
                customer.call("add_to_cart", {"item": item, "quantity": 1})
            return [
                customer.call(each, args)["total"] for each in ("quote", "checkout")
            ]

    with temporary_cluster(tmp_path / "files", GROUPS) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            for call, args in calls.items():
                operator.call(call, args)
        assert totals(cluster, "ada") == [540, 540]
        assert cluster.tool("backup", "--with-credentials", backup).returncode == 0
        cluster.stop()
        checked = cluster.tool("check")
        assert checked.returncode == 0, checked.stdout

    with temporary_cluster(tmp_path / "database", GROUPS, engine=engine) as cluster:
        assert cluster.tool("restore", backup).returncode == 0
        cluster.start("all")
        assert totals(cluster, "bob") == [540, 540]
        cluster.stop()
