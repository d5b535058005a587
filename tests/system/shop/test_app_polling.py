"""An app polls and writes orders over HTTPS, with real processes on both engines."""

import json
import shutil
import ssl
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from http.client import HTTPException, HTTPSConnection
from itertools import count
from socket import socket

from tests.system.bookkeeping import run_tool
from tests.system.clusters import temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import RetryingClient
from tests.system.https import certify, endpoint
from tests.system.mail import (
    ANN,
    SMALL,
    engine,
    mail_section,
    place_orders,
    receiver,
    smtp,
)
from tests.web.woocommerce.app_fixture import basic

__all__ = ["engine", "smtp"]

ORDERS = 1_000
CUSTOMERS = 8
VICTIMS = (("s1",), ("it",), ("s2",), ("s1", "it"), ("s1", "s2"))


class App:
    """A client that repeats each request while the shop is unavailable."""

    def __init__(self, cluster, key):
        self._port = cluster.console_port
        self._tls = ssl.create_default_context(cafile=cluster.folder / "root.pem")
        self._headers = {
            "Authorization": basic(key),
            "Content-Type": "application/json",
        }

    def request(self, method, path, body=None):
        def attempt():
            link = HTTPSConnection("localhost", self._port, context=self._tls)
            # Wrap the socket before it connects. Older Pythons leak one that the
            # server has already reset.
            link.sock = self._tls.wrap_socket(socket(), server_hostname="localhost")
            link.sock.settimeout(CONDITION_SECONDS_MAX)
            with closing(link), suppress(OSError, HTTPException):
                link.sock.connect(("127.0.0.1", self._port))
                content = body and json.dumps(body)
                link.request(method, f"/wp-json/wc/v3/{path}", content, self._headers)
                response = link.getresponse()
                if response.status not in (429, 503):
                    assert response.status < 300, response.read()
                    return response.read()
            return None

        return json.loads(eventually(attempt, f"{method} {path} succeeds"))

    def poll(self, bookmark):
        query = f"modified_after={bookmark}&orderby=id&order=asc&per_page=100"
        for page in count(1):
            orders = self.request("GET", f"orders?{query}&page={page}")
            yield from orders
            if len(orders) < 100:
                return


@contextmanager
def connected_shop(folder, groups, engine, extra=""):
    """Run a shop that serves HTTPS, and check its data afterwards."""
    with temporary_cluster(folder / "shop", groups, engine=engine) as cluster:
        certify(cluster.folder)
        cluster.configure(
            extra=f"{extra}[console]\nlisten = {endpoint(cluster.console_port)}\n"
        )
        cluster.start_each()
        cluster.start("web", "--role", "console")
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            item = {"item": "A", "name": "A", "price": 100, "stock": ORDERS}
            operator.call("put_item", item)
            key = operator.call(
                "create_app_key", {"name": "erp", "scope": "read_write"}
            )
            yield cluster, operator, App(cluster, key)
        cluster.stop()
        if not engine:
            run_tool(cluster, "check")


def test_polling_misses_nothing_while_leaders_die(tmp_path, engine):
    groups = {"lb": 2} if engine else {"lb": 1, "s1": 3, "s2": 1, "it": 1}
    placed, shipped, stopped = {}, set(), threading.Event()

    def trade(name):
        waiting = []
        with RetryingClient(name, cluster.balancers) as customer:
            customer.sign_up()
            for left in reversed(range(ORDERS // CUSTOMERS)):
                if stopped.is_set():
                    return
                customer.call("add_to_cart", {"item": "A", "quantity": 1})
                order = customer.call("checkout")
                placed[order["number"]] = order["id"]
                waiting.append(order["number"])
                # Ship late, so that old orders join the pages that are being read.
                while len(waiting) > min(left, 40):
                    number = waiting.pop(0)
                    app.request("PUT", f"orders/{number}", {"status": "completed"})
                    shipped.add(number)

    def poll():
        """Check that each poll brings every change that was acknowledged before it."""
        seen, bookmark, due_shipped = {}, "2000-01-01T00:00:00", ()
        while len(due_shipped) < ORDERS and not stopped.is_set():
            due, due_shipped = set(placed), set(shipped)
            for order in app.poll(bookmark):
                seen[order["id"]] = order["status"]
                bookmark = max(bookmark, order["date_modified"])
            assert not due - seen.keys()
            assert all(seen.get(number) == "completed" for number in due_shipped)

    def progress():
        assert not any(each.done() and each.result() for each in running)
        return len(placed) + len(shipped)

    with (
        connected_shop(tmp_path, groups, engine) as (cluster, operator, app),
        ThreadPoolExecutor(CUSTOMERS + 1) as pool,
    ):
        running = [pool.submit(trade, f"customer{n}") for n in range(CUSTOMERS)]
        running.append(pool.submit(poll))
        try:
            for step, victims in enumerate(VICTIMS, 1):
                while (done := progress()) < step * 2 * ORDERS // (len(VICTIMS) + 1):
                    eventually(lambda: progress() > done, "another order changes")
                if engine:
                    cluster.kill("web", f"lb{step % 2}")
                    cluster.start_replica(f"lb{step % 2}")
                    cluster.start("web", "--role", "console")
                else:
                    cluster.restart_leaders(victims)
            for each in running:
                each.result()
        finally:
            stopped.set()
        shards = {each.rpartition("-")[0] for each in placed.values()}
        assert len(shards) == (1 if engine else 2)
        for own in placed.values():
            changes = operator.call("get_order", {"order": own})["changes"]
            assert [change["what"] for change in changes] == ["shipped"]
        cluster.wait_until_serving()


def test_repeated_writes_ship_mail_and_restock_once(tmp_path, engine, smtp):
    groups = {"lb": 1} if engine else SMALL
    mail = mail_section(smtp.port)
    note = {"note": "Sent with tracking number RR123456785DE"}
    early, late, gone = [f"{name}@example.org" for name in ("early", "late", "gone")]
    with (
        connected_shop(tmp_path, groups, engine, mail) as (cluster, operator, app),
        ThreadPoolExecutor(4) as pool,
    ):
        place_orders(cluster, early, late, gone)
        eventually(lambda: len(smtp.recipients()) == 3, "the orders are confirmed")
        for write in 2 * [
            ("POST", "orders/1/notes", note),
            ("PUT", "orders/1", {"status": "completed"}),
            ("PUT", "orders/2", {"status": "completed"}),
            ("POST", "orders/2/notes", note),
            ("PUT", "orders/3", {"status": "cancelled"}),
        ]:
            for each in [pool.submit(app.request, *write) for _ in range(4)]:
                each.result()
        eventually(lambda: smtp.recipients().count(gone) > 1, "the last mail is sent")
        eventually(lambda: not receiver(operator)["waiting"], "none waits")

        # A number that arrives after the shipment has a mail of its own.
        assert Counter(smtp.recipients()) == {early: 2, late: 3, gone: 2}
        stock = {e["id"]: e["stock"] for e in operator.call("get_inventory")["items"]}
        assert stock["A"] == ORDERS - 2


def test_metadata_survives_restore_and_copy(tmp_path, server):
    with connected_shop(tmp_path, SMALL, "") as (cluster, _, app):
        (own,) = place_orders(cluster, ANN)
        app.request("POST", "orders/1/notes", {"note": "Tracking number 12345678"})
        app.request("PUT", "orders/1", {"meta_data": [{"key": "erp", "value": 7}]})
        run_tool(cluster, "backup", "--with-credentials", "shop.backup")
        cluster.stop()
        data, password = cluster.folder / "db", cluster.operator_password()
        database = server.database(tmp_path.name)
        shutil.rmtree(data)
        run_tool(cluster, "restore", "shop.backup")
        run_tool(cluster, "copy", "--to", database)
        shutil.rmtree(data)
        run_tool(cluster, "copy", "--from", database)
        (data / "operator-password").write_text(password)
        cluster.start_all()
        with cluster.operator() as operator:
            order = operator.call("get_order", {"order": own})
        assert (order["meta"], order["tracking"]) == ({"erp": "7"}, "12345678")
