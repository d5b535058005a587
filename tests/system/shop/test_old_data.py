"""Data of early releases, from the archives in ``tests/released``, in today's shop."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import pytest

from cartnet.shop.pictures.folder import PictureFolder
from tests.postgres.server import Server
from tests.released import extract
from tests.released.stored.record import Record, install
from tests.released.stored.shop import Shop, shop_in
from tests.system.conditions import eventually
from tests.system.line_clients import LineClient
from tests.system.probes import request

EARLIEST = "0.5.0"
"""This release stored no currency and no shard map, and did not replicate pictures."""


@contextmanager
def stored_shop(
    folder: Path, release: str, server: Server | None = None
) -> Iterator[tuple[Shop, Record]]:
    """Install a release's data in a shop that has not been started."""
    extract(f"shop-{release}", folder / "stored")
    engine = "postgresql" if server else "replicas"
    with shop_in(folder / "shop", release, server) as shop:
        yield shop, install(shop, folder / "stored" / engine)


def edit_configuration(shop: Shop, old: str, new: str) -> None:
    path = shop.cluster.folder / "cartnet.ini"
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


@pytest.fixture(params=["replicas", "postgresql"])
def earliest(
    request: pytest.FixtureRequest, tmp_path: Path
) -> Iterator[tuple[Shop, Record]]:
    server = request.getfixturevalue("server") if request.param != "replicas" else None
    with stored_shop(tmp_path, EARLIEST, server) as found:
        yield found


def test_orders_keep_their_currency(earliest: tuple[Shop, Record]) -> None:
    shop, record = earliest
    cluster = shop.cluster
    cluster.warnings.append(r"warning  the currency has changed.*\n")
    get = partial(
        record.call, shop, "operator", "get_order", order=record.orders["placed"]
    )
    shop.start()
    eventually(lambda: get().get("currency"), "the order has a currency")
    cluster.stop()
    edit_configuration(shop, "currency = CHF", "currency = EUR")

    shop.start()

    assert record.call(shop, "", "get_shop")["currency"] == "EUR"
    assert (get()["currency"], get()["decimals"]) == ("CHF", 2)


def test_prices_keep_two_decimals(earliest: tuple[Shop, Record]) -> None:
    """A new shop in RWF has no decimals, but an upgrade must not change any price."""
    shop, record = earliest
    call = partial(record.call, shop, "operator")
    shop.cluster.warnings.append(r"warning  .*: ignored, because the saved .*\n")
    edit_configuration(shop, "currency = CHF", "currency = RWF")

    shop.start()
    shop.cluster.wait_until_upgraded()

    assert call("get_shop")["decimals"] == 2
    assert call("change_settings", expected_version=0, name="Saved")["decimals"] == 2


def test_pictures_become_replicated(tmp_path: Path) -> None:
    with stored_shop(tmp_path, EARLIEST) as (shop, record):
        data = shop.cluster.folder / "db"
        [name] = record.pictures
        picture = (data / "pictures" / name).read_bytes()

        shop.start()

        folders = [PictureFolder(data / f"it{n}.pictures") for n in range(3)]
        eventually(
            lambda: all(each.read(name) == picture for each in folders),
            "every replica has the picture",
        )
        eventually(lambda: "are now replicated" in shop.cluster.logs(), "the log line")


def test_search_index_is_not_rebuilt(tmp_path: Path) -> None:
    """The index of a release without forgiving searches gets what these need."""
    with stored_shop(tmp_path, "0.6.0") as (shop, _):
        assert list(shop.cluster.folder.glob("db/*.search.db"))
        search = {"call": "find_items", "args": {"text": "shirx", "forgiving": True}}

        shop.start()

        eventually(lambda: shop.send(search)["ok"]["items"], "the correction")
        assert "rebuilding the search index" not in shop.cluster.logs()


def test_shard_that_is_missing_without_a_shard_map(tmp_path: Path) -> None:
    """Nothing records the shard's addresses, so the shop names the missing section."""
    with stored_shop(tmp_path, EARLIEST) as (shop, record):
        cluster = shop.cluster
        cluster.warnings.append(r"warning  not ready: .*\n")
        section = f"[shard:s2]\nreplicas = {cluster.addresses['s2r0']}\n"
        edit_configuration(shop, section, "")

        shop.start()

        cluster.wait_for_output("all", "lacks [shard:s2]")
        session = next(s for s in record.sessions.values() if s.startswith("s2."))
        with LineClient(cluster.balancers[0]) as line:
            line.request(call="get_cart", args={}, session=session)
            error = line.receive()["error"]
        assert error["code"] == "unavailable"
        assert "shard s2 is missing" in error["message"]
        assert request(cluster, "/readyz")[0] == 503
        backup = cluster.tool("backup", "shop.backup")
        assert (backup.returncode, "lacks [shard:s2]" in backup.stderr) == (1, True)
        assert not [*cluster.folder.glob("*shop.backup*")]
        cluster.stop()
        edit_configuration(shop, "[mail]", f"{section}[mail]")
        shop.start()
        cluster.wait_until_upgraded()
        record.verify(shop)
