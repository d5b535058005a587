"""Configures the shop on a server, and buys from it."""

import configparser
import json
import math
import re
import threading
import time
from pathlib import Path

from tests.shop.pictures.photos import small
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.deployment.internet import ORIGIN, Internet
from tests.system.deployment.servers import Server
from tests.system.line_clients import ErrorResponse, LineClient, NoResponse

INI = "/etc/cartnet/cartnet.ini"
CARTNET = "cd /etc/cartnet && /opt/cartnet/bin/cartnet"
PICTURE = small(1)


def read_keys(file: Path) -> configparser.ConfigParser:
    parser = configparser.ConfigParser(interpolation=None)
    parser.read(file)
    return parser


def set_keys(file: Path, keys: str) -> None:
    """Merge INI settings into a configuration file."""
    parser = read_keys(file)
    parser.read_string(keys)
    with file.open("w") as output:
        parser.write(output)


def turn_on_bucket(internet: Internet, server: Server) -> None:
    """Fill in the commented lines for the bucket, and restart."""
    text = server.path(INI).read_text()
    for line in internet.bucket().settings(encryption_key=None).splitlines()[1:]:
        text, count = re.subn(rf"(?m)^# {line.split()[0]} = .*", line, text, count=1)
        assert count == 1, line
    server.path(INI).write_text(text)
    server.run("systemctl restart cartnet")
    server.wait_until_serving()


def balancer(server: Server) -> str:
    """Return the address of the server's own balancer."""
    replicas = read_keys(server.path(INI))["balancer"]["replicas"]
    return replicas if replicas.startswith("127.") else f"{server.machine.address}:8005"


def operator_password(server: Server) -> str:
    return read_keys(server.path(INI))["operator"]["password"]


def as_operator(server: Server, *calls: tuple[str, dict]) -> list[dict]:
    """Log in with the password from cartnet.ini, and make some calls."""
    with RetryingClient(
        "operator", [balancer(server)], operator_password(server)
    ) as me:
        server.machine.call(me.log_in)
        return [server.machine.call(me.call, *each) for each in calls]


def open_with_lamp(server: Server, **details: str) -> None:
    """Put a lamp on sale as item A, and open the shop without payment."""
    lamp = {"item": "A", "name": "Lamp", "price": 100, "stock": 100_000, **details}
    _, settings = as_operator(
        server, ("put_item", {**lamp, "hidden": False}), ("get_settings", {})
    )
    if settings.get("closed"):
        change = {"expected_version": settings["version"], "payment": "none"}
        as_operator(server, ("change_settings", {**change, "closed": False}))


def add_lamp(internet: Internet, server: Server) -> str:
    """Open the shop with a lamp that has a picture, and return the picture's URL."""
    account = {"username": "operator", "password": operator_password(server)}
    login = ("--json", json.dumps(account))
    session = json.loads(internet.get(server, f"{ORIGIN}/api/v1/session", *login))
    server.path("/tmp/picture").write_bytes(PICTURE)
    uploaded = internet.get(
        server,
        f"{ORIGIN}/api/v1/pictures",
        *("-H", f"Authorization: Bearer {session['session']}", "-H", "Content-Type:"),
        *("--data-binary", f"@{server.path('/tmp/picture')}"),
    )
    picture = json.loads(uploaded)["picture"]
    open_with_lamp(server, picture=picture)
    return f"{ORIGIN}/pictures/{picture}"


def backup_lag(server: Server) -> float:
    _, metrics = server.attempt("curl -fsS http://127.0.0.1:8080/metrics")
    found = re.search(r"(?m)^cartnet_backup_lag_seconds (\S+)", metrics)
    return float(found[1]) if found else math.inf


def wait_until_uploaded(*servers: Server) -> None:
    """Wait until a server's metric says that the bucket has every write so far."""
    began = time.time()
    eventually(
        # The metric is rounded down, and up to a second old.
        lambda: time.time() - min(map(backup_lag, servers)) > began + 2,
        "an upload",
        pause=0.2,
    )


class Guests:
    """Places one order after another on a server, until the block ends.

    The guests connect locally, because one address may not order so often.

    :ivar orders: the time at which each order was acknowledged, by id.
    """

    def __init__(self, server: Server) -> None:
        self.orders: dict[str, float] = {}
        self._addresses = ["127.0.0.1:8005", f"{server.machine.address}:8005"]
        self._machine = server.machine
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._buy_until_over)

    def __enter__(self) -> Guests:
        self._machine.call(self._thread.start)  # It inherits the machine's network.
        return self

    def __exit__(self, *_: object) -> None:
        self._is_over.set()
        self._thread.join()

    def wait_for_order(self) -> None:
        count = len(self.orders)
        eventually(lambda: len(self.orders) > count, "an order")

    def _buy_until_over(self) -> None:
        while not self._is_over.wait(0.02):
            try:
                self._buy(self._addresses[0])
            except ErrorResponse, NoResponse:
                self._addresses.reverse()

    def _buy(self, address: str) -> None:
        with LineClient(address) as line:
            session = line.call("create_guest", {})["session"]
            line.call("add_to_cart", {"item": "A", "quantity": 1}, session=session)
            contact = {"email": "guest@example.org"}
            order = line.call("checkout", {"contact": contact}, session=session)
        self.orders[order["id"]] = time.monotonic()


def all_orders(server: Server) -> set[str]:
    """Return the ids of all orders in the shop."""
    ids, after = set(), {}
    while True:
        (page,) = as_operator(server, ("find_orders", {"limit": 100, **after}))
        ids |= {order["id"] for order in page["orders"]}
        if page["next"] is None:
            return ids
        after = {"before": page["next"]}
