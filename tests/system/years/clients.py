"""The shoppers of the long-term test, and the time that they wait."""

from collections.abc import Sequence
from typing import override

from tests.system.customers import PASSWORD, RetryingClient
from tests.system.shoppers import TIMEOUT_SECONDS, ShopperGroup
from tests.system.upgrade.clients import FailoverClient, Waits


class TimedShoppers(ShopperGroup):
    """Shoppers whose calls are timed.

    :ivar waits: the start and end of each call, including its retries.
    """

    def __init__(self, balancers: Sequence[str], operator_password: str) -> None:
        super().__init__(balancers, operator_password)
        self.waits = Waits()

    @override
    def customer(self, user: str, password: str = PASSWORD) -> RetryingClient:
        customer = FailoverClient(user, self._balancers, password, TIMEOUT_SECONDS)
        customer.waits = self.waits
        customer.thinking_seconds = 0
        return customer
