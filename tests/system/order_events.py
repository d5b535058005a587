"""Reads the whole feed of order events."""

from typing import Any

from tests.system.customers import RetryingClient


def events(operator: RetryingClient) -> list[tuple[Any, ...]]:
    """Return the cursor, order id, status and total of every order event."""
    found: list[tuple[Any, ...]] = []
    after: dict[str, str] = {}
    while True:
        page = operator.call("list_order_events", {"limit": 1000, **after})["events"]
        if not page:
            return found
        for event in page:
            order = event["order"]
            found.append(
                (event["cursor"], order["id"], order["status"], order["total"])
            )
        after = {"after": page[-1]["cursor"]}
