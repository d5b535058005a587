"""The shoppers of the long-term test, and the time that they wait."""

from __future__ import annotations

from collections.abc import Sequence

from typing_extensions import override

from tests.system.customers import PASSWORD, Customer
from tests.system.shoppers import PATIENCE_SECONDS, Crowd
from tests.system.upgrade.people import Roaming, Waits


class People(Crowd):
    """Shoppers whose calls are timed.

    :ivar waits: the start and end of each call, including its retries.
    """

    def __init__(self, balancers: Sequence[str], operator_password: str) -> None:
        super().__init__(balancers, operator_password)
        self.waits = Waits()

    @override
    def customer(self, user: str, password: str = PASSWORD) -> Customer:
        customer = Roaming(user, self._balancers, password, PATIENCE_SECONDS)
        customer.waits = self.waits
        customer.thinking_seconds = 0
        return customer
