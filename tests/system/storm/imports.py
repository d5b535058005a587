"""The client that keeps importing a large catalogue during a storm."""

from typing import Any, Final, override

from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse
from tests.system.shoppers import ClientThread

PART_ITEMS: Final = 250
PAUSE_SECONDS: Final = 1.0
PREFIX: Final = "imported-"


class ImportClient(ClientThread):
    """Imports the same items again and again, each time at a new price.

    :ivar commits: the number of imports that were committed.
    """

    def __init__(self, operator: RetryingClient, items: int) -> None:
        super().__init__(operator)
        self.commits = 0
        self._price = 0
        self._items = items
        self._responses = 0

    def open(self) -> None:
        """Make the catalogue large before the storm begins."""
        self.customer.log_in()
        self._import(1)

    @override
    def step(self, number: int) -> None:
        try:
            self._import(number + 1)
        except ErrorResponse as error:
            # The last job is still merging, or this one has expired in an outage.
            if error.details.get("state") not in ("merging", "cancelled"):
                raise
            self._responses += 1
        self.stop_requested.wait(PAUSE_SECONDS)

    def _import(self, price: int) -> None:
        self._call("begin_import", price)
        for start in range(0, self._items, PART_ITEMS):
            items = [
                {"item": f"{PREFIX}{at}", "name": f"Item {at}", "price": price}
                for at in range(start, min(start + PART_ITEMS, self._items))
            ]
            self._call("add_import_items", price, part=start // PART_ITEMS, items=items)
        self._call("commit_import", price, count=self._items)
        self.commits, self._price = self.commits + 1, price

    def _call(self, call: str, price: int, **args: Any) -> None:
        self.customer.call(call, {"batch": f"storm-{price}", **args})
        self._responses += 1

    @override
    def progress(self) -> tuple[int, ...]:
        return (self._responses,)

    def verify(self) -> None:
        """Check that every item has the price of the last committed import."""
        self.check()
        prices: list[int] = []
        page: dict[str, Any] = {"next": PREFIX}
        with self.customer as operator:
            while page["next"] is not None:
                page = operator.call("list_items", {"after": page["next"]})
                own = [each for each in page["items"] if each["id"].startswith(PREFIX)]
                prices += [each["price"] for each in own]
        assert (len(prices), {*prices}) == (self._items, {self._price}), {*prices}
