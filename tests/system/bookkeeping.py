"""Sells from a shop of real processes, and reads its books through the API."""

import re
import shutil
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.client import HTTPConnection
from typing import Any

from tests.shop.books.bookshop import ADDRESS, GERMANY
from tests.system.clusters import BOOKS_WARNINGS, ProcessCluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

PASSWORD = "of the operator"
OPERATOR = f"[operator]\npassword = {PASSWORD}\n"


class Bookkeeper(RetryingClient):
    """The operator of a German shop that sells a mug at 19 % and a book at 7 %."""

    def staff(self, call: str, **args: Any) -> dict[str, Any]:
        return self.call(call, args)

    def change_settings(self, **changes: Any) -> dict[str, Any]:
        version = self.staff("get_settings")["version"]
        return self.staff("change_settings", expected_version=version, **changes)

    def open_shop(self) -> None:
        self.change_settings(**GERMANY)
        self.staff("put_item", item="mug", name="Mug", price=1990, stock=10**6)
        book = {"item": "book", "name": "Book", "price": 849, "stock": 10**6}
        self.staff("put_item", tax_class="reduced", **book)

    def buy(self, session: str | None = None, **args: Any) -> dict[str, Any]:
        """Place an unpaid order for a customer, or else for a new guest."""
        if session is None:
            session = self.call("create_guest", session=None)["session"]
        for item, quantity in (("mug", 3), ("book", 2)):
            line = {"item": item, "quantity": quantity}
            self.call("add_to_cart", line, session=session)
        args = {"address": ADDRESS, "contact": {"email": "ada@example.com"}, **args}
        return self.call("checkout", args, session=session)

    def pay(self, order: dict[str, Any]) -> dict[str, Any]:
        args = {"order": order["id"], "amount": order["total"], "reference": "bank"}
        return self.staff("confirm_payment", **args)

    def refund(self, order: dict[str, Any], item: str = "mug") -> dict[str, Any]:
        lines = [{"item": item, "quantity": 1}]
        return self.staff("refund_order", order=order["id"], lines=lines)

    def sell(self, session: str | None = None) -> dict[str, Any]:
        """Place and pay an order, and return its numbered invoice."""
        (invoice,) = self.documents(self.pay(self.buy(session))["id"])
        return invoice

    def documents(self, order: str) -> list[dict[str, Any]]:
        """Wait until an order's documents are numbered, and return them in full."""

        def read_when_numbered() -> dict[str, Any] | None:
            found = self.staff("get_order", order=order)
            listed = found.get("documents")
            is_done = listed is not None and all("date" in each for each in listed)
            return found if is_done else None

        found = eventually(read_when_numbered, "the documents are numbered", 0.1)
        return [
            self.staff("get_document", order=order, document=each["id"])
            for each in found["documents"]
        ]

    def journal(self) -> list[dict[str, Any]]:
        page = self.staff("list_documents", oldest_first=True, limit=1_000)
        assert page["next"] is None
        return list(page["documents"])

    def numbers(self, *, lost: bool = False) -> list[str]:
        """Return the numbers of the journal's intact documents, or of its lost ones."""
        return [d["number"] for d in self.journal() if d.get("lost", False) == lost]

    def reported(self, part: str = "rows") -> int:
        """Return the gross sum of a part of the tax report."""
        rows = self.staff("get_tax_report")[part]
        return sum(row["net"] + row["tax"] for row in rows)


@contextmanager
def bookkeeper(cluster: ProcessCluster, balancer: int = 0) -> Iterator[Bookkeeper]:
    """Log in at a cluster that is configured with :data:`OPERATOR`."""
    with Bookkeeper("operator", [cluster.balancers[balancer]], PASSWORD) as operator:
        operator.log_in()
        yield operator


@contextmanager
def running(cluster: ProcessCluster) -> Iterator[Bookkeeper]:
    """Run the whole cluster in one process, and stop it cleanly afterwards."""
    cluster.warnings += BOOKS_WARNINGS
    cluster.start("all")
    with bookkeeper(cluster) as operator:
        yield operator
    cluster.stop()


def run_tool(cluster: ProcessCluster, *arguments: str) -> str:
    """Run a ``cartnet`` command that must succeed, and return its output."""
    done = cluster.tool(*arguments)
    assert (done.returncode, done.stderr) == (0, ""), done
    return done.stdout


def upload_tax_table(cluster: ProcessCluster, session: str, data: bytes) -> None:
    """Upload a file of tax rates that must be accepted."""
    with closing(HTTPConnection("127.0.0.1", cluster.console_port)) as connection:
        headers = {"Authorization": f"Bearer {session}", "Content-Type": "text/csv"}
        connection.request("POST", "/api/v1/tax-table", data, headers)
        response = connection.getresponse()
        body = response.read()
    assert response.status == 200, body


def use_engine(cluster: ProcessCluster, url: str | None) -> None:
    """Point the stopped cluster's configuration at a database, or back at replicas."""
    path = cluster.folder / "cartnet.ini"
    text = re.sub(r"engine = .*\n", "", path.read_text())
    path.write_text(text.replace("name =", f"engine = {url}\nname =") if url else text)


def moved(cluster: ProcessCluster, folder: str) -> Any:
    """Run the cluster on the files in another folder."""
    shutil.rmtree(cluster.folder / "db")
    (cluster.folder / folder).rename(cluster.folder / "db")
    return running(cluster)
