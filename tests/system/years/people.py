"""Who shops through the years, and how long they wait for their answers."""

from __future__ import annotations

import time
from collections.abc import Sequence
from typing import Any

from typing_extensions import override

from tests.system.customers import PASSWORD, Customer
from tests.system.lines import Refused
from tests.system.shoppers import PATIENCE_SECONDS, Crowd


class People(Crowd):
    """:ivar waits: when each call began and ended, all its attempts together."""

    def __init__(self, balancers: Sequence[str], operator_password: str) -> None:
        super().__init__(balancers, operator_password)
        self.waits: list[tuple[float, float]] = []

    @override
    def customer(self, user: str, password: str = PASSWORD) -> Customer:
        customer = _Timed(user, self._balancers, password, PATIENCE_SECONDS)
        customer.waits = self.waits
        return customer


class _Timed(Customer):
    """Asks another balancer where one cannot answer for now."""

    waits: list[tuple[float, float]]

    @override
    def call(
        self, call: str, args: dict[str, Any] | None = None, **fields: Any
    ) -> dict[str, Any]:
        began = time.monotonic()
        try:
            return super().call(call, args, **fields)
        finally:
            self.waits.append((began, time.monotonic()))

    @override
    def _attempt(
        self, balancer: str, call: str, args: dict[str, Any], fields: dict[str, Any]
    ) -> dict[str, Any]:
        try:
            return super()._attempt(balancer, call, args, fields)
        except Refused as refused:
            if refused.code == "unavailable":
                self.close()
            raise
