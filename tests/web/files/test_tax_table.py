"""Uploading files of tax rates."""

import pytest

from cartnet.importer.uploads import tax_plan
from tests.shop.tax_table.ohio import SETTINGS
from tests.web.http_harness import ConsoleHarness, asset_folder

PATH = "/api/v1/tax-table"
WOO = (
    "Country code,State code,Postcode / ZIP,City,Rate %,Tax name,Priority,Compound,"
    "Shipping,Tax class\n"
)


@pytest.fixture
def console(tmp_path):
    harness = ConsoleHarness(asset_folder(tmp_path))
    yield harness
    harness.stop()


@pytest.fixture
def send(console):
    operator = console.operator()
    return lambda *request, token=operator: console.request(
        *request, Authorization=f"Bearer {token}"
    )


@pytest.mark.full
def test_only_a_good_upload_changes_the_table(send):
    file = f"{WOO}US,OH,43001...43300,,7,,1,0,1,\n".encode()
    assert send("POST", f"{PATH}?check=true", file).json["imported"] is False
    assert send("GET", PATH).json == {"rows": 0}
    assert send("POST", PATH, file).json["imported"] is True

    refused = send("POST", PATH, file + b"US,MI,,,6,,1,0,1,\n" + 101 * b"US,OH\n")
    assert refused.status == 400
    assert "101 bad rows. Row 4" in refused.json["error"]["message"]
    assert len(refused.json["error"]["details"]["errors"]) == 100
    assert send("GET", PATH).json == {"rows": 300}
    assert send("DELETE", PATH).json == {"rows": 0}


@pytest.mark.full
def test_notices(send):
    pickup = {"id": "pickup", "name": "Pickup", "price": 0, "pickup": True}
    settings = {**SETTINGS, "shipping_methods": [pickup], "expected_version": 0}
    assert send("PATCH", "/api/v1/settings", settings).status == 200
    rows = [f"{area},,,7,,1,0,0," for area in ("US,OH", "US,MI", "FR,")]
    report = send("POST", PATH, (WOO + "\n".join(rows)).encode()).json
    expected = ["for FR, US-MI are not", "MI, US-OH, because", "Pickups", "Carts"]
    for notice, words in zip(report["notices"], expected, strict=True):
        assert words in notice


@pytest.mark.full
def test_small_file_is_not_read_in_the_server_process(send, monkeypatch):
    monkeypatch.delattr(tax_plan, "read_rates")
    file = f"{WOO}US,,10000...99999,,7,,1,0,1,".encode()
    assert send("POST", f"{PATH}?check=true", file).json["rows"] == 90_000


def test_needs_the_right_settings(send):
    body = {"name": "products", "rights": ["catalogue"]}
    token = send("POST", "/api/v1/tokens", body).json["token"]
    assert send("POST", f"{PATH}?check=true", WOO.encode(), token=token).status == 403
