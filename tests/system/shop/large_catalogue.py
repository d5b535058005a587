"""Imports ten thousand items, and watches their events."""

from collections.abc import Callable
from typing import Any

import pytest

from tests.released.websocket import WebSocket
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient

ITEMS = 10_000
PART = 250


def import_items(operator: RetryingClient, batch: str, price: int) -> None:
    """Import the items I0 to I9999. The stock of each is its number."""
    operator.call("begin_import", {"batch": batch})
    for part in range(ITEMS // PART):
        items = [
            {"item": f"I{at}", "name": f"Item {at}", "price": price, "stock": at}
            for at in range(part * PART, (part + 1) * PART)
        ]
        args = {"batch": batch, "part": part, "items": items}
        operator.call("add_import_items", args)
    operator.call("commit_import", {"batch": batch, "count": ITEMS})
    eventually(
        lambda: operator.call("get_import")["state"] == "done", "the merged import"
    )


def read_until(peer: LineClient | WebSocket, test: Callable[[Any], object]) -> Any:
    """Return the first event or error that passes a test."""
    found = None

    def arrived() -> object:
        nonlocal found
        message = peer.receive()
        found = message.get("event") or message.get("error")
        return found and test(found)

    eventually(arrived, "an event", pause=0)
    return found


def shows(**fields: Any) -> Callable[[Any], bool]:
    """Return a test for an event with an item or line that has these fields."""
    return lambda event: any(fields.items() <= i.items() for i in event["items"])


def error_code(address: str, call: str, **fields: Any) -> str:
    with LineClient(address) as client, pytest.raises(ErrorResponse) as caught:
        client.call(call, **fields)
    return caught.value.code
