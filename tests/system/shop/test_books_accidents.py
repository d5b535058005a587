"""The books of real processes after a restore, a recovery, a copy or a lost group."""

import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import fields

from cartnet.shop.settings.model import Settings
from tests.postgres.server import Server
from tests.shop.books.bookshop import Bookshop
from tests.system.bookkeeping import (
    OPERATOR,
    Bookkeeper,
    moved,
    run_tool,
    running,
    use_engine,
)
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient

GROUPS = {"lb": 1, "s1": 1, "it": 1}
NEW_SERIES = r"INV-\d{6}-\d{6}-"
WARNING = "Recent sales may be invoiced twice"

OTHER_SETTINGS = {
    "prior_prices": True,
    "country": "US",
    "region": "NY",
    "timezone": "Pacific/Kiritimati",
    "currency": "CHF",
    "language": "fr",
    "pages": [{"name": "Terms", "url": "https://shop.example/terms"}],
    "accept": "Terms",
    "guests": False,
    "ask": ["phone"],
    "unpaid_pieces": 50,
    "low_stock": 1,
    "low_stock_mail": True,
    "hide_sold_out": True,
    "public_stock": False,
    "prices_include_tax": False,
    "tax": "3",
    "tax_rates": [{"country": "US", "region": "NY", "rate": "8.875"}],
    "shipping_tax": "none",
    "shipping": 1,
    "shipping_free_from": 2,
    "shipping_methods": [{"id": "air", "name": "Air", "price": 9, "countries": ["*"]}],
    "payment": "outside",
    "iban": "DE02120300000000202051",
    "payment_minutes": 77,
    "payment_url": "https://pay.example/",
    "payment_methods": [{"id": "on_delivery"}],
    "accent": "#123456",
    "menu": [{"label": "Offers", "path": "/offers"}],
    "home_categories": True,
    "home_offers": True,
    "sale_notice_days": 7,
    "picture_shape": "portrait",
    "filter_options": ["Size"],
    "swatches": [{"value": "Navy", "colour": "#000080"}],
    "option_aliases": [{"spelling": "Color", "shown_as": "Colour"}],
    "mail_texts": {"confirmed": "Other"},
    "withdrawal_holds": True,
    "closed": True,
    "typeface": "serif",
    "always_light": True,
    "product_reviews": True,
    "review_request_days": 7,
    "social_links": [{"name": "Blog", "url": "https://blog.example"}],
    "vat_id": "FR12345678901",
    "invoice_at": "shipment",
    "invoice_years": 6,
    "manufacturers": [{"text": "Other Ltd, 1 High Street, Leeds"}],
    "statistics": "all",
}
"""New values for the settings that are not free text."""

UNCHANGED_SETTINGS = {
    *("version", "decimals"),  # The currency decides the decimals.
    *("logo", "home_picture"),  # These need an upload, and the next ones a service.
    *("mail_invoices", "withdrawal", "stripe_methods"),
    "awaits_opening",  # Only the shop sets this.
}


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[ProcessCluster]:
    with temporary_cluster(tmp_path / "shop", GROUPS, extra=OPERATOR) as cluster:
        yield cluster


def copy_files(cluster: ProcessCluster, replica: str, source: str, target: str) -> None:
    """Replace a stopped replica's database in one folder with that in another."""
    (cluster.folder / target).mkdir(exist_ok=True)
    for path in cluster.folder.glob(f"{target}/{replica}.db*"):
        path.unlink()
    for path in cluster.folder.glob(f"{source}/{replica}.db*"):
        shutil.copy(path, cluster.folder / target)


def sell_twice(cluster: ProcessCluster, replica: str) -> list[dict[str, Any]]:
    """Issue two invoices, then put back the replica's file from between them."""
    with running(cluster) as shop:
        shop.open_shop()
        first = shop.sell()
    copy_files(cluster, replica, "db", "older")
    with running(cluster) as shop:
        second = shop.sell()
    copy_files(cluster, replica, "older", "db")
    return [first, second]


def list_changes() -> dict[str, Any]:
    """Return a new value for every setting that needs no upload and no service."""
    names = {field.name for field in fields(Settings)}
    return dict.fromkeys(names - UNCHANGED_SETTINGS, "Other") | OTHER_SETTINGS


@pytest.mark.quick
def test_every_setting_has_a_valid_new_value(request: pytest.FixtureRequest) -> None:
    """A new setting may belong in ``OTHER_SETTINGS`` or ``UNCHANGED_SETTINGS``."""
    shop = Bookshop()
    request.addfinalizer(shop.stop)

    saved = shop.change_settings(**list_changes())

    assert saved.keys() == list_changes().keys() | UNCHANGED_SETTINGS


def test_documents_never_change(cluster: ProcessCluster, server: Server) -> None:
    """They outlive their customer, the settings, a restore and both copies."""

    def read(shop: Bookkeeper) -> list[Any]:
        documents = shop.documents(order["id"])
        return [documents, shop.journal(), shop.staff("get_tax_report")]

    with running(cluster) as shop, RetryingClient("ada", cluster.balancers) as ada:
        shop.open_shop()
        shop.change_settings(vat_id="DE123456789", invoice_note="Danke")
        ada.sign_up()
        order = shop.pay(shop.buy(ada.session))
        (refund,) = shop.refund(order)["refunds"]
        shop.staff("confirm_refund", order=order["id"], refund=refund["id"])
        shop.staff("mark_order", order=order["id"], delivery="shipped")
        original = read(shop)
        assert [each["buyer"]["name"] for each in original[0]] == ["Ada Lovelace"] * 2

        shop.staff("delete_account", user="ada")
        shop.change_settings(**list_changes())
        shop.staff("change_item", item="mug", name="Cup", price=1)
        assert read(shop) == original
        run_tool(cluster, "backup", "--with-credentials", "shop.backup")

    copied, restored = server.database("books_copy"), server.database("books_restore")
    run_tool(cluster, "copy", "--to", copied)
    run_tool(cluster, "copy", "--from", copied, "--data", "back")
    run_tool(cluster, "restore", "--data", "restored", "shop.backup")
    use_engine(cluster, restored)
    run_tool(cluster, "restore", "shop.backup")
    for url in (copied, restored):
        use_engine(cluster, url)
        with running(cluster) as shop:
            assert read(shop) == original
    use_engine(cluster, None)
    for folder in ("back", "restored"):
        with moved(cluster, folder) as shop:
            assert read(shop) == original


@pytest.mark.parametrize("engine", ["replicas", "postgresql"])
def test_restore_never_repeats_a_number(
    cluster: ProcessCluster, engine: str, request: pytest.FixtureRequest
) -> None:
    """Not even if one backup is restored twice."""
    with running(cluster) as shop:
        shop.open_shop()
        numbers = [shop.sell()["number"]]
        run_tool(cluster, "backup", "--with-credentials", "shop.backup")
        numbers.append(shop.sell()["number"])
    for attempt in range(2):
        shutil.rmtree(cluster.folder / "db")
        if engine == "postgresql":
            server = request.getfixturevalue("server")
            use_engine(cluster, server.database(f"books_twice{attempt}"))

        report = run_tool(cluster, "restore", "shop.backup")

        with running(cluster) as shop:
            numbers.append(shop.sell()["number"])
            assert f"the next one is {numbers[-1]}. {WARNING}" in report
            assert shop.numbers() == ["INV-1", numbers[-1]]
    assert len(set(numbers)) == 4


def test_copy_of_a_stopped_shop_continues_the_series(
    cluster: ProcessCluster, server: Server
) -> None:
    url = server.database("books_stopped")
    with running(cluster) as shop:
        shop.open_shop()
        shop.sell()
    assert WARNING not in run_tool(cluster, "copy", "--to", url)
    use_engine(cluster, url)
    with running(cluster) as shop:
        assert shop.sell()["number"] == "INV-2"
    use_engine(cluster, None)
    connected = "SELECT count(*) FROM pg_stat_activity WHERE datname = 'books_stopped'"
    eventually(lambda: server.sql(connected) == "0\n", "the server notices the exit")

    for file in cluster.folder.glob("db/*.db*"):
        file.unlink()
    assert WARNING not in run_tool(cluster, "copy", "--from", url)

    with running(cluster) as shop:
        shop.sell()
        assert shop.numbers() == ["INV-1", "INV-2", "INV-3"]


def test_the_source_of_a_copy_repeats_no_number(
    cluster: ProcessCluster, server: Server
) -> None:
    """The shop is started on its former storage by mistake, after each move."""
    url, again = server.database("books_source"), server.database("books_again")
    cluster.warnings.append(r"warning  The shop was off for over an hour .+\n")
    invoices = []

    def sell(engine: str | None) -> None:
        use_engine(cluster, engine)
        with running(cluster) as shop:
            invoices.append(shop.sell()["number"])
        use_engine(cluster, None)

    with running(cluster) as shop:
        shop.open_shop()
        invoices.append(shop.sell()["number"])
    assert WARNING not in run_tool(cluster, "copy", "--to", url)
    assert WARNING in run_tool(cluster, "copy", "--to", again)
    sell(url)
    sell(None)
    assert len(set(invoices)) == 3

    connected = "SELECT count(*) FROM pg_stat_activity WHERE datname = 'books_source'"
    eventually(lambda: server.sql(connected) == "0\n", "the server notices the exit")
    run_tool(cluster, "copy", "--from", url, "--data", "back")
    with moved(cluster, "back") as shop:
        assert shop.sell()["number"] == "INV-3"
    sell(url)
    assert len({*invoices, "INV-3"}) == 5


def test_second_copy_skips_the_order_numbers_of_the_first(
    cluster: ProcessCluster, server: Server
) -> None:
    first, second = server.database("books_first"), server.database("books_second")
    with running(cluster) as shop:
        shop.open_shop()
        shop.sell()

    for url in first, second:
        run_tool(cluster, "copy", "--to", url)
    for folder in "first", "second":
        run_tool(cluster, "copy", "--from", first, "--data", folder)

    for folder, is_skipped in ("first", False), ("second", True):
        with moved(cluster, folder) as shop:
            assert (int(shop.sell()["order_number"]) > 1000) == is_skipped
    use_engine(cluster, second)
    with running(cluster) as shop:
        assert int(shop.sell()["order_number"]) > 1000


def test_copy_of_a_running_shop_starts_a_series(
    cluster: ProcessCluster, server: Server
) -> None:
    url, other = server.database("books_running"), server.database("books_collected")
    with running(cluster) as shop:
        shop.open_shop()
        shop.sell()
    shutil.copytree(cluster.folder / "db", cluster.folder / "collected")
    shutil.copy(cluster.folder / "cartnet.ini", cluster.folder / "replicas.ini")
    with running(cluster) as shop:
        assert WARNING in run_tool(cluster, "copy", "--to", url)
        assert WARNING in run_tool(
            cluster, "copy", "--to", other, "--data", "collected"
        )
        numbers = [shop.sell()["number"]]
    use_engine(cluster, url)
    with running(cluster) as shop:
        numbers.append(shop.sell()["number"])
        back = ("--config", "replicas.ini", "--from", url, "--data", "back")
        assert WARNING in run_tool(cluster, "copy", *back)
        numbers.append(shop.sell()["number"])
    use_engine(cluster, None)
    with moved(cluster, "back") as shop:
        numbers.append(shop.sell()["number"])

    assert numbers[0] == "INV-2"
    assert len(set(numbers)) == 4


def test_recovered_inventory_rebuilds_its_rows(cluster: ProcessCluster) -> None:
    invoices = sell_twice(cluster, "it0")

    assert WARNING in run_tool(cluster, "recover", "it", "--yes")

    with running(cluster) as shop:
        invoices.append(shop.sell())
        assert re.fullmatch(f"{NEW_SERIES}1", invoices[-1]["number"])
        assert shop.numbers() == [each["number"] for each in invoices]
        assert shop.reported() == sum(each["total"] for each in invoices)
    assert "the ledger had lost 1 of shard s1's" in cluster.out("all")


def test_recovered_shard_has_its_lost_rows_marked(cluster: ProcessCluster) -> None:
    kept, lost = sell_twice(cluster, "s1r0")

    assert WARNING in run_tool(cluster, "recover", "s1", "--yes")

    with running(cluster) as shop:
        new = shop.sell()
        assert shop.numbers() == ["INV-1", "INV-3"]
        assert shop.numbers(lost=True) == ["INV-2"]
        assert shop.reported() == kept["total"] + new["total"]
        assert shop.reported("lost") == lost["total"]


def start_empty(cluster: ProcessCluster, group: str) -> None:
    for path in cluster.folder.glob(f"db/{cluster.members(group)[0]}.db*"):
        path.unlink()
    (cluster.folder / "db" / f"{group}.start-empty").touch()


def test_inventory_starts_empty(cluster: ProcessCluster) -> None:
    with running(cluster) as shop:
        shop.open_shop()
        shop.sell()
    start_empty(cluster, "it")

    with running(cluster) as shop:
        shop.open_shop()
        number = shop.sell()["number"]

        assert re.fullmatch(f"{NEW_SERIES}1", number)
        assert shop.numbers() == ["INV-1", number]


def test_shard_starts_empty(cluster: ProcessCluster) -> None:
    """Its sales took place, so their amounts stay in the books."""
    with running(cluster) as shop:
        shop.open_shop()
        old = shop.sell()
    start_empty(cluster, "s1")

    with running(cluster) as shop:
        new = shop.sell()

        assert shop.numbers() == ["INV-1", "INV-2"]
        assert shop.reported() == old["total"] + new["total"]


def test_lost_shard_returns(tmp_path: Path) -> None:
    """The other shard carries on, and the returned one's documents get numbers."""
    groups = {**GROUPS, "s2": 1}
    with (
        temporary_cluster(tmp_path / "shop", groups, extra=OPERATOR) as cluster,
        running(cluster) as shop,
        RetryingClient("ada", cluster.balancers) as ada,
    ):
        shop.open_shop()
        eventually(lambda: "closed" in cluster.admin_command("close-shard s1"), "s1")
        ada.sign_up()
        cluster.admin_command("open-shard s1")
        old = shop.sell(ada.session)
        cluster.admin_command("kill s2r0")
        assert cluster.admin_command("lose-shard s2") == "s2 is lost\n"

        new = shop.sell()
        assert shop.reported() == old["total"] + new["total"]

        cluster.admin_command("start s2r0")
        cluster.wait_for_leader("s2")
        eventually(lambda: "is open" in cluster.admin_command("open-shard s2"), "s2")
        shop.refund({"id": old["order"]})
        invoice, credit_note = shop.documents(old["order"])
        assert (invoice, credit_note["number"]) == (old, "INV-3")
        assert shop.numbers() == ["INV-1", "INV-2", "INV-3"]
