"""A shop for tests of the overview, in a time zone other than UTC."""

from datetime import datetime
from itertools import count
from typing import Any
from zoneinfo import ZoneInfo

from cartnet.config.shop import ShopConfig
from tests.shop import market as market_module
from tests.shop import memory
from tests.shop.market import Market

BERLIN = ZoneInfo("Europe/Berlin")


class BerlinShop(Market):
    """A shop in Berlin whose item A costs 10.00, with a customer on each shard."""

    def __init__(self) -> None:
        super().__init__(ShopConfig(timezone=BERLIN.key, currency="EUR"))
        self._keys = count()
        self.staff("put_item", item="A", name="Tea", price=1000, stock=500)
        self.move_to(datetime.fromtimestamp(memory.EPOCH + 60, BERLIN))

    def move_to(self, moment: datetime) -> None:
        """Advance the clock, and log in again."""
        self.clock.advance(moment.timestamp() - memory.EPOCH - self.clock.seconds())
        self.operator = self.log_in("it", "operator", market_module.PASSWORD)
        self.ann, self.bob = [
            self.log_in(shard, f"user{next(self._keys)}") for shard in ("s1", "s2")
        ]

    def staff(self, call: str, **args: Any) -> Any:
        return self.ask(call, self.operator, key=f"key-{next(self._keys)}", **args)

    def configure(self, **settings: Any) -> None:
        version = self.staff("get_settings")["version"]
        self.staff("change_settings", expected_version=version, **settings)
        self.run(1)

    def change_currency(self, currency: str, **settings: Any) -> None:
        """Change the currency, even to one with other decimals."""
        self.staff("change_item", item="A", price=0)
        self.configure(currency=currency, **settings)
        self.staff("change_item", item="A", price=1000)
        self.run(1)

    def pay(self, order: Any) -> None:
        self.staff(
            "confirm_payment", order=order["id"], amount=order["total"], reference="r"
        )

    def sales(self, **args: Any) -> list[tuple[str, str, int, int, int]]:
        """Return currency, date, orders, amount and refunds of each day with sales."""
        return [
            (
                each["currency"],
                day["date"],
                day["orders"],
                day["amount"],
                day["refunded"],
            )
            for each in self.staff("get_overview", **args)["sales"]
            for day in each["days"]
            if day["orders"]
        ]

    def counts(self) -> tuple[int, int, int]:
        overview = self.staff("get_overview")
        return overview["to_pack"], overview["unpaid"], overview["refunds_due"]
