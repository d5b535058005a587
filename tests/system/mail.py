"""Fixtures and steps for tests in which real processes send mail."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.postgres.server import Server
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import ProcessCluster
from tests.system.customers import RetryingClient

ANN, BOB, EVE = "ann@example.org", "bob@example.org", "eve@example.org"
SMALL = {"lb": 1, "s1": 1, "it": 1}


@pytest.fixture
def smtp() -> Iterator[SmtpServer]:
    """A server that greylists Ann and does not know Eve."""
    server = SmtpServer()
    server.replies["RCPT", ANN] = f"450 4.2.0 <{ANN}>: Greylisted"
    server.replies["RCPT", EVE] = f"550 5.1.1 <{EVE}>: User unknown"
    yield server
    server.stop()


@pytest.fixture(params=["replicas", "postgresql"])
def engine(request: pytest.FixtureRequest, tmp_path: Path) -> str:
    """The URL of an empty PostgreSQL database, or the empty string for replicas."""
    if request.param == "replicas":
        return ""
    server: Server = request.getfixturevalue("server")
    return server.database(tmp_path.name)


def mail_section(port: int) -> str:
    return (
        f"[mail]\nserver = 127.0.0.1\nport = {port}\ntls = none\nfrom = a@shop.test\n"
    )


def place_orders(cluster: ProcessCluster, *addresses: str) -> list[str]:
    """Place an order for each e-mail address and return the order ids."""
    orders = []
    with RetryingClient("buyer", cluster.balancers) as customer:
        customer.sign_up()
        for address in addresses:
            customer.call("add_to_cart", {"item": "A", "quantity": 1})
            order = customer.call("checkout", {"contact": {"email": address}})
            orders.append(order["id"])
    return orders


def undelivered(operator: RetryingClient) -> dict[str, str]:
    """Return ``deferred`` or ``failed`` for each order that has an undelivered mail."""
    return {
        mail["order"]: "failed" if mail["retry_at"] is None else "deferred"
        for mail in operator.call("list_undelivered_mail")["mails"]
    }


def receiver(operator: RetryingClient) -> Any:
    [only] = operator.call("list_receivers")["receivers"]
    return only
