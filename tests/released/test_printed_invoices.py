"""An upgraded shop keeps the invoices and address labels that release 0.6.0 printed.

``printed-0.6.0.tar.xz`` has a German shop of that release on each engine. Its orders
are in every state that decides their documents, and its date differed from that in UTC.
``printed.json`` has the figures that the release's script printed for each order in a
browser, and a checkout with a Spanish address.
"""

import json
import shutil
import sys
import time
from collections.abc import Iterator
from datetime import date
from pathlib import Path
from typing import Any, override
from uuid import uuid4

import pytest

from tests.released import clock, extract
from tests.released.stored.shop import set_database_clock
from tests.system.bookkeeping import OPERATOR, PASSWORD, Bookkeeper
from tests.system.clusters import BOOKS_WARNINGS, temporary_cluster
from tests.system.line_clients import ErrorResponse

ARCHIVE = "printed-0.6.0"


class Operator(Bookkeeper):
    """Sends random idempotency keys, since numbered ones may repeat the stored ones."""

    @override
    def call(
        self, call: str, args: dict[str, Any] | None = None, **fields: Any
    ) -> dict[str, Any]:
        return super().call(call, args, **{"key": uuid4().hex, **fields})


@pytest.fixture(params=["replicas", "postgresql"])
def stored(request: pytest.FixtureRequest, tmp_path: Path) -> Path:
    """The unpacked folder of each engine."""
    extract(ARCHIVE, tmp_path / "stored")
    return tmp_path / "stored" / str(request.param)


@pytest.fixture
def record(stored: Path) -> Any:
    return json.loads((stored / "printed.json").read_text("utf-8"))


@pytest.fixture
def shop(
    request: pytest.FixtureRequest, stored: Path, record: Any, tmp_path: Path
) -> Iterator[Bookkeeper]:
    """The operator of the upgraded shop, which runs at the date of the archive."""
    groups, engine = {"lb": 1, "s1": 1, "s2": 1, "it": 1}, ""
    if stored.name == "postgresql":
        server, database = request.getfixturevalue("server"), tmp_path.name
        groups, engine = {"lb": 1}, server.database(database)
        server.sql((stored / "dump.sql").read_text("utf-8"), database)
        set_database_clock(server, database, record["stopped_at"] - time.time())
    folder = tmp_path / "shop"
    with temporary_cluster(folder, groups, engine=engine, extra=OPERATOR) as cluster:
        if engine:
            cluster.warnings += BOOKS_WARNINGS  # Loading a dump is a restore.
        else:
            shutil.copytree(stored / "db", folder / "db")
        dated = [sys.executable, clock.__file__, str(record["stopped_at"])]
        cluster.start("all", wrapper=dated)
        with Operator("operator", cluster.balancers, PASSWORD) as operator:
            operator.log_in()
            yield operator
        cluster.stop()


def as_printed(document: dict[str, Any]) -> dict[str, Any]:
    """Return a stored document's figures in the form of ``printed.json``."""
    day = date.fromisoformat(document["date"])
    taxes = [each for each in document["taxes"] if each.get("rate") is not None]
    return {
        "number": document["number"],
        "date": f"{day:%B} {day.day}, {day.year}",
        "total": document["total"],
        "net": [each["net"] for each in taxes],
        "tax": [each["tax"] for each in taxes],
    }


def test_printed_documents_are_kept(shop: Bookkeeper, record: Any) -> None:
    printed = record["documents"]
    assert [len(each) for each in printed.values()] == [1, 1, 0, 3, 2, 3, 1]
    paid = shop.staff("get_order", order=next(iter(printed)))
    assert "documents" not in paid

    shop.staff("start_invoice_series", prefix="R-", first=100)

    kept = {order: list(map(as_printed, shop.documents(order))) for order in printed}
    assert kept == printed
    numbers = [each["number"] for of_order in printed.values() for each in of_order]
    assert sorted(shop.numbers()) == sorted(numbers)
    shop.refund(paid)
    invoice, credit_note = shop.documents(paid["id"])
    assert [as_printed(invoice)] == printed[paid["id"]]
    assert credit_note["number"] == "R-100"
    assert credit_note["invoice"]["number"] == invoice["number"]
    assert shop.sell()["number"] == "R-101"


def test_retried_checkout_places_no_second_order(shop: Bookkeeper, record: Any) -> None:
    """The stored idempotency key covers the label, which is printed otherwise today."""
    checkout = record["checkout"]
    args, fields = checkout["args"], {k: checkout[k] for k in ("session", "key")}
    before = shop.staff("find_orders")["orders"]

    with pytest.raises(ErrorResponse, match="This key was used before"):
        shop.call("checkout", args, **fields)

    assert shop.staff("find_orders")["orders"] == before
    order = shop.staff("get_order", order=checkout["order"])
    assert "Getafe M\n" in order["contact"]["address"]
    assert "Getafe Madrid\n" in shop.buy(**args)["contact"]["address"]
