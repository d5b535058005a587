"""Every upload shows the words of a guessed encoding, and accepts another."""

import pytest

from tests.web.http_harness import ConsoleHarness, asset_folder

WORD = "Свеча"
FILES = {
    "discounts.csv": f"Code,Discount,{WORD}\nA,10%,x\n",
    "product-reviews.csv": f"product_SKU,rating,date,body\n{WORD},5,2020-01-02,x",
    "redirects.csv": f"/{WORD}/*,/\n",
    "shipments.csv": f"Order ID,Tracking Number,Recipient\n7,1Z999AA10123456784,{WORD}",
    "tax-table": "Country code,State code,Postcode / ZIP,Rate %,Tax name\n"
    f"US,OH,43001,7,{WORD}\n",
}
"""A file for each upload, whose report quotes ``WORD``."""

UPLOADS = [
    # A tax table is always read in a child process.
    pytest.param(path, marks=[pytest.mark.full] if path == "tax-table" else [])
    for path in FILES
]


@pytest.fixture
def send(tmp_path):
    console = ConsoleHarness(asset_folder(tmp_path))
    bearer = f"Bearer {console.operator()}"
    yield lambda method, path, *body: console.request(
        method, f"/api/v1/{path}", *body, Authorization=bearer
    )
    console.stop()


@pytest.mark.parametrize("path", UPLOADS)
def test_guess_is_reported_and_a_choice_is_used(send, path):
    legacy = FILES[path].encode("mac-cyrillic")  # This is never guessed.
    unicode = send("POST", f"{path}?check=true", FILES[path].encode()).json
    assert unicode["encoding"] is None

    guessed = send("POST", f"{path}?check=true", legacy).json
    chosen = send("POST", f"{path}?check=true&encoding=MAC-CYRILLIC", legacy).json

    # The file is refused if it has a byte that Windows-1252 lacks.
    assert guessed.get("error", {"details": guessed})["details"]["encoding"]["words"]
    assert {**guessed, "encoding": None} != unicode
    assert {**chosen, "encoding": None} == unicode
    assert chosen["encoding"]["name"] == "MAC-CYRILLIC"
    assert WORD in chosen["encoding"]["words"][0]


def test_the_shops_country_decides(send):
    version = send("GET", "settings").json["version"]
    change = {"expected_version": version, "country": "PL"}
    assert send("PATCH", "settings", change).status == 200
    products = "SKU;Name;Price\nS1;Stół;5,00\n".encode("cp1250")

    report = send("POST", "catalogue?check=true", products).json
    error = send("POST", "discounts.csv", "Stół,Łyżka".encode("cp1250")).json["error"]

    assert report["items"][0]["name"] == "Stół"
    assert error["details"]["encoding"]["words"] == ["Stół", "Łyżka"]


def test_refusal_shows_the_encoding(send):
    error = send("POST", "discounts.csv", "Käse,Größe".encode("cp1252")).json["error"]
    assert error["details"]["encoding"]["name"] == "Windows-1252"


def test_unknown_encoding_is_refused(send):
    response = send("POST", "redirects.csv?encoding=base64", b"/a,/")
    assert response.status == 400
    assert "such as UTF-8" in response.json["error"]["message"]


def test_check_stores_no_redirects(send):
    preview = send("POST", "redirects.csv?check=true", b"/a,/").json
    assert send("GET", "redirects").json["total"] == 0
    assert send("POST", "redirects.csv", b"/a,/").json == {**preview, "imported": True}
    assert (preview["added"], preview["imported"]) == (1, False)
