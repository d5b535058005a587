"""The parameters that say what a workbook means reach the process that reads it."""

import pytest

from tests.importer.files import workbook
from tests.web.http_harness import ConsoleHarness, asset_folder


@pytest.mark.full
def test_refusal_shows_the_rows_and_each_sheet_gets_its_columns(tmp_path):
    data = workbook({"Mugs": [["Ware", "Netto"], ["Mug", 8.5]], "Jugs": [[4.5, "Jug"]]})
    console = ConsoleHarness(asset_folder(tmp_path))
    headers = {
        "Authorization": f"Bearer {console.operator()}",
        "Content-Type": "text/csv",
    }

    def send(query):
        return console.request(
            "POST", f"/api/v1/catalogue?{query}", data, **headers
        ).json

    try:
        refused = send("check=true&preview=true")["error"]
        invalid = send("header_row=first")["error"]
        report = send(
            "sheet=Mugs&header_row=&columns=name=A,price=Netto"
            "&sheet=Jugs&header_row=0&columns=name=B,price=A"
        )
    finally:
        console.stop()

    assert "no name or price column was found" in refused["message"]
    assert refused["details"]["preview"]["sheets"][1]["rows"] == [["4.5", "Jug"]]
    assert invalid["message"].startswith("header_row: expected a number")
    assert [each["price"] for each in report["items"]] == ["8.50", "4.50"]
    assert report["imported"]
    assert "preview" not in report
