"""Fills a shop for the sweep, and makes the orders and accounts that cases use.

One process runs the shop, with two shards. Its mail goes to a server in this process.
"""

import json
import time
from base64 import b64encode
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from datetime import date
from functools import partial
from http.client import HTTPConnection
from itertools import batched, count
from pathlib import Path
from typing import Any, Final

from tests.benchmark import catalogue, order_copies, processes
from tests.benchmark.order_copies import INVOICE_SERIES, ORIGINAL, ORIGINALS, days_ago
from tests.benchmark.order_list import GROUPS
from tests.benchmark.order_search import ORDERS_PER_BUYER, wait_for_index
from tests.benchmark.sweep import uploads
from tests.postgres.server import Server
from tests.released.websocket import WebSocket
from tests.shop.books.bookshop import ADDRESS
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.bookkeeping import OPERATOR, Bookkeeper, running
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.customers import PASSWORD
from tests.system.line_clients import ErrorResponse
from tests.system.mail import mail_section

type Json = dict[str, Any]
type Step = Callable[[], object]

ORDERS_PER_ITEM: Final = 4
REQUEST_SECONDS_MAX: Final = 90
DAY_SECONDS: Final = 86_400

SIZES: Final = ("S", "M", "L", "XL")
GRINDS: Final = ("Whole", "Coarse", "Fine")
IBAN: Final = "DE89 3704 0044 0532 0130 00"
SETTINGS: Final = {
    "iban": IBAN,
    "account_holder": "Buchladen",
    "payment_methods": [
        {"id": "bank_transfer", "days": 14, "instructions": f"Buchladen, {IBAN}"}
    ],
    "product_reviews": True,
    "statistics": "all",
    # A mail's PDF file would be made during a later operation, and be counted there.
    "mail_invoices": False,
}

OPEN_STATES: Final = {"paid": 4, "packed": 2, "held": 1, "on invoice": 3}
"""The number of orders in each state, of every hundred. The others are shipped."""


class Refused(Exception):
    """The shop has not done what it was asked to do."""


class Shop:
    """A running shop, with an operator, a customer, a packer and an app.

    :ivar orders: The number of orders with which it was filled.
    :ivar items: The number of its imported items, whose ids count from ``i0``.
    :ivar pids: The processes of the server and of PostgreSQL, without their children.
    """

    def __init__(
        self, cluster: ProcessCluster, client: Bookkeeper, orders: int, pids: list[int]
    ) -> None:
        self.cluster, self.client, self.pids = cluster, client, pids
        self.orders, self.items = orders, orders // ORDERS_PER_ITEM
        self.staff, self.operator = client.staff, client.session
        self.url = f"http://127.0.0.1:{cluster.console_port}"
        self._numbers = count(1)
        self.username, self.customer = self.new_account()
        self.packer = self.staff("create_token", name="p", rights=["packing"])["token"]
        key = self.staff("create_app_key", name="erp", scope="read_write")
        secret = f"{key['consumer_key']}:{key['consumer_secret']}"
        self.app = f"Basic {b64encode(secret.encode()).decode()}"

    def new_name(self) -> str:
        return f"new{next(self._numbers)}x"

    def ask(self, session: str | None, call: str, /, **args: Any) -> Json:
        return self.client.call(call, args, session=session)

    def expect_conflict(self, call: str, /, **args: Any) -> None:
        try:
            self.staff(call, **args)
        except ErrorResponse as error:
            if error.code != "conflict":
                raise

    def ask_console(self, session: str | None, call: str, /, **args: Any) -> Json:
        """Make a call that only the web server's WebSocket offers."""
        port = self.cluster.console_port
        request = {"id": 1, "call": call, "args": args, "session": session}
        with closing(WebSocket(port, {}, REQUEST_SECONDS_MAX)) as socket:
            socket.send_text(json.dumps(request))
            response = socket.receive()
        if "error" in response:
            raise ErrorResponse(response["error"])
        return response

    def request(
        self, method: str, path: str, caller: str = "", body: bytes | Json | None = None
    ) -> bytes:
        """Send an HTTP request, and return the response's body.

        :param caller: A session, an API token or :attr:`app`.
        """
        headers = {"X-Forwarded-Proto": "https"} if caller == self.app else {}
        if caller:
            headers["Authorization"] = caller if headers else f"Bearer {caller}"
        if method != "GET":
            headers["Idempotency-Key"] = self.new_name()
        if isinstance(body, bytes):
            headers["Content-Type"] = "application/octet-stream"
        elif body is not None:
            headers["Content-Type"] = "application/json"
            body = json.dumps(body).encode()
        deadline, parts = time.monotonic() + REQUEST_SECONDS_MAX, []
        port = self.cluster.console_port
        with closing(HTTPConnection("127.0.0.1", port, REQUEST_SECONDS_MAX)) as web:
            web.request(method, path, body, headers)
            response = web.getresponse()
            while part := response.read1():
                parts.append(part)
                if time.monotonic() > deadline:
                    raise TimeoutError(f"over {REQUEST_SECONDS_MAX} s")
        content = b"".join(parts)
        if response.status >= 400:
            raise Refused(response.status, content.decode(errors="replace"))
        return content

    def upload(self, path: str, file: bytes) -> Json:
        report: Json = json.loads(
            self.request("POST", f"/api/v1/{path}", self.operator, file)
        )
        return report

    def new_guest(self) -> str:
        return str(self.ask(None, "create_guest")["session"])

    def guest_of_each_shard(self) -> list[str]:
        guests: dict[str, str] = {}
        while len(guests) < 2:
            session = self.new_guest()
            guests[session.partition(".")[0]] = session
        return list(guests.values())

    def new_account(self) -> tuple[str, str]:
        """Return a new account's username and session."""
        name = self.new_name()
        login = {"username": name, "password": PASSWORD}
        self.ask(None, "create_account", email=f"{name}@example.com", **login)
        return name, self.ask(None, "login", **login)["session"]

    def new_order(self, state: str = "paid", buyer: str = "") -> Json:
        """Return a new order of a session, by default the customer's."""
        name = self.new_name()
        return place_order(self.client, state, buyer or self.customer, name, name)

    def new_preorder(self, new_date: date | str) -> str:
        """Return a new item that 20 orders wait for, and whose date has changed."""
        item, promised = self.new_name(), str(days_ago(-30))
        fields = {"name": "Jug", "price": 990, "stock": 100}
        self.staff("put_item", item=item, preorder_date=promised, **fields)
        for _ in range(20):
            guest = self.new_guest()
            self.ask(guest, "add_to_cart", item=item, quantity=1)
            self.client.pay(self.client.buy(guest))
        self.staff("change_item", item=item, preorder_date=str(new_date))
        return item

    def latest_import(self) -> Json:
        try:
            return self.staff("get_import")
        except ErrorResponse:
            return {}  # A small import needs no job.

    def wait_for_import(self) -> None:
        """Wait until the last import is merged, and all items can be searched."""
        catalogue.wait_for(lambda: self.latest_import().get("state") != "merging")
        while processes.cores(self.pids, 0.25) > processes.CALM_CORES:
            pass


def place_order(shop: Bookkeeper, state: str, buyer: str, name: str, tag: str) -> Json:
    """Order mugs, books and a choice of coffee, and bring the order into a state.

    :param name: The buyer's email address is made from this.
    :param tag: The payment's reference and the tracking number are made from this.
    """
    contact = {"email": f"{name}@{ORIGINAL}.example"}
    if state == "on invoice":
        lines = [{"item": "mug", "quantity": 3}]
        order = shop.staff(
            "create_order",
            lines=lines,
            contact=contact,
            address=ADDRESS,
            invoice_days=14,
        )
    else:
        coffee = {"item": "coffee", "quantity": 1, "text": GRINDS[len(name) % 3]}
        shop.call("add_to_cart", coffee, session=buyer)
        order = shop.buy(buyer, contact=contact)
    step = partial(shop.staff, order=order["id"])
    if state not in ("unpaid", "on invoice"):
        order |= step("confirm_payment", amount=order["total"], reference=f"P{tag}")
    if state in ("shipped", "on invoice"):
        step("ship_order", tracking=f"T{tag}")
    elif state == "packed":
        step("mark_order", delivery="packed")
    elif state == "held":
        step("hold_order")
    elif state == "cancelled":
        step("cancel_order")
    return order


def _place_originals(shop: Bookkeeper) -> None:
    """Open the shop, and place the orders to copy. Each needs exactly one invoice."""
    shop.open_shop()
    shop.change_settings(**SETTINGS)
    shop.staff("start_invoice_series", **INVOICE_SERIES)
    put = partial(shop.staff, "put_item", stock=10**6)
    grind = {"label": "Grind", "choices": GRINDS}
    put(item="coffee", name="Coffee", price=990, text_field=grind)
    put(item="cup", name="Cup", price=1990)
    later = int(time.time()) + DAY_SECONDS
    put(item="drop", name="Drop", price=9900, available_from=later)
    states = [state for state, share in OPEN_STATES.items() for _ in range(share)]
    orders = []
    for at, state in enumerate(["shipped"] * (ORIGINALS - len(states)) + states):
        guest = shop.call("create_guest", session=None)["session"]
        name, tag = f"buyer{at // ORDERS_PER_BUYER}", f"{at}{ORIGINAL}"
        orders.append(place_order(shop, state, guest, name, tag)["id"])
        shop.staff("issue_invoice", order=orders[-1])
    for order in orders:
        shop.documents(order)


def _add_catalogue(shop: Shop) -> None:
    """Import the items, make half of them variants, and add what refers to them."""
    path = shop.cluster.folder / "catalogue.csv"
    catalogue.write_catalogue(path, shop.items)
    shop.upload("catalogue", path.read_bytes())
    shop.wait_for_import()
    variants = (
        {"ids": [f"i{n}"], "group": f"g{n // 4}", "options": {"Size": SIZES[n % 4]}}
        for n in range(shop.items // 2)
    )
    for changes in batched(variants, 200, strict=False):
        shop.staff("change_items", items=changes)
    shop.upload("product-reviews.csv", uploads.reviews(shop.items, "old"))
    shop.upload("redirects.csv", uploads.redirects(shop.items, "old"))
    shop.upload("discounts.csv", uploads.discounts(shop.items, "OLD"))
    shop.staff("put_page", slug="about", title="About", text="We sell **mugs**.")
    shop.wait_for_import()


def _configure(cluster: ProcessCluster, mail: str = "") -> None:
    port = cluster.console_port
    cluster.configure(
        extra=f"{OPERATOR}{mail}[shop]\nurl = http://127.0.0.1:{port}\n"
        f"[console]\nlisten = tcp:{port}:interface=127.0.0.1\n"
        "proxies = 127.0.0.1\nprivate_webhooks = yes\n"
    )


@contextmanager
def filled_shop(folder: Path, orders: int, server: Server | None) -> Iterator[Shop]:
    """Run a shop with this many orders, on PostgreSQL if there is a server."""
    url = server.database(folder.name) if server else ""
    with ExitStack() as stack:
        smtp = SmtpServer()
        stack.callback(smtp.stop)
        cluster = stack.enter_context(temporary_cluster(folder, GROUPS, engine=url))
        _configure(cluster)
        with running(cluster) as client:
            _place_originals(client)
        if url:
            order_copies.copy_in_database(url, orders)
        else:
            order_copies.copy_in_files(cluster, orders)
        # The shop gets its mail server only once it has seen the copies' events.
        with running(cluster) as client:
            wait_for_index(client)
        _configure(cluster, mail_section(smtp.port))
        client = stack.enter_context(running(cluster))
        pids = [cluster.processes["all"].pid]
        if server:
            postmaster = server.folder / server.node / "postmaster.pid"
            pids.append(int(postmaster.read_text().split()[0]))
        shop = Shop(cluster, client, orders, pids)
        client.change_settings(withdrawal=True)
        _add_catalogue(shop)
        if server:
            server.sql("VACUUM ANALYZE", folder.name)
        yield shop
