"""Tiny workbooks that describe gigabytes of cells are refused without harm."""

import resource
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from cartnet.base.limits import SMALL_CATALOGUE_ITEMS_MAX
from cartnet.tools.main import main
from cartnet.web.files.plan_runners import WORKBOOK_MEMORY_BYTES_MAX
from tests.importer.files import excel, libreoffice
from tests.system.clusters import free_ports
from tests.web.http_harness import ConsoleHarness, asset_folder

pytestmark = pytest.mark.full

ROWS = [["id", "name", "price"], ["mug", "Mug", "8.59"]]
OUT_OF_MEMORY = "needs more than 768 MiB of memory"

linux_only = pytest.mark.skipif(
    sys.platform != "linux", reason="only Linux enforces the memory limit"
)


def repeated_cells(rows: int, columns: int, text: str = "x") -> bytes:
    return libreoffice(
        ROWS,
        more=f'<table:table-row table:number-rows-repeated="{rows}">'
        f'<table:table-cell table:number-columns-repeated="{columns}"'
        f' office:value-type="string"><text:p>{text}</text:p></table:table-cell>'
        "</table:table-row>",
    )


def prefixed_cell(column: str, row: int) -> bytes:
    """Return a workbook with a distant cell whose tag has a namespace prefix."""
    namespace = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
    return excel(
        ROWS,
        more=f'<row r="{row}"><x:c xmlns:x="{namespace}" r="{column}{row}">'
        "<x:v>1</x:v></x:c></row>",
    )


def distant_ods_cell(row: int, column: int) -> bytes:
    return libreoffice(
        ROWS,
        more=f'<table:table-row table:number-rows-repeated="{row - len(ROWS) - 1}">'
        "<table:table-cell/></table:table-row><table:table-row>"
        f'<table:table-cell table:number-columns-repeated="{column - 1}"/>'
        '<table:table-cell office:value-type="float" office:value="1"/>'
        "</table:table-row>",
    )


HUGE = {
    "repeated cells": (repeated_cells(90_000, 1_000), OUT_OF_MEMORY),
    "repeated long text": (repeated_cells(100, 300, "x" * 90_000), OUT_OF_MEMORY),
    "namespace prefix": (prefixed_cell("ZZ", 130_000), "130000 rows and 702 columns"),
    "fits in memory": (distant_ods_cell(8_000, 702), "8000 rows and 702 columns"),
}


@pytest.fixture
def shopping(tmp_path: Path) -> Iterator[ConsoleHarness]:
    console = ConsoleHarness(asset_folder(tmp_path / "assets"))
    yield console
    console.stop()


@linux_only
@pytest.mark.full
@pytest.mark.parametrize("case", HUGE)
def test_console_answers_400(case: str, shopping: ConsoleHarness) -> None:
    data, reason = HUGE[case]
    headers = {
        "Authorization": f"Bearer {shopping.operator()}",
        "Content-Type": "application/octet-stream",
    }
    peak_before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss

    response = shopping.request("POST", "/api/v1/catalogue", data, **headers)

    assert response.status_and_code == (400, "bad_request")
    assert reason in response.json["error"]["message"]
    peak = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss
    # A child's peak starts at that of the process from which it was forked.
    inherited = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    assert peak <= max(peak_before, inherited, WORKBOOK_MEMORY_BYTES_MAX // 1024)


@linux_only
def test_command_line(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = tmp_path / "huge.ods"
    path.write_bytes(HUGE["repeated cells"][0])
    ini = tmp_path / "cartnet.ini"  # The demo's balancers may be running.
    groups = zip(("balancer", "shard:s1", "inventory"), free_ports(3), strict=True)
    ini.write_text("".join(f"[{s}]\nreplicas = 127.0.0.1:{p}\n" for s, p in groups))

    assert main(["import-catalog", "--config", str(ini), str(path)]) == 1
    assert OUT_OF_MEMORY in capsys.readouterr().err


def test_full_catalogue_fits(
    shopping: ConsoleHarness, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The reader also ignores Python files in the current folder."""
    (tmp_path / "python_calamine.py").write_text("raise SystemExit(3)")
    monkeypatch.chdir(tmp_path)
    rows = [
        [f"i{n}", "Mug", "8.59", "text " * 200]
        for n in range(SMALL_CATALOGUE_ITEMS_MAX)
    ]
    data = excel([["id", "name", "price", "description"], *rows])

    bearer = f"Bearer {shopping.operator()}"
    path = "/api/v1/catalogue?check=true"
    report = shopping.request("POST", path, data, Authorization=bearer).json

    assert (report["added"], report["errors"]) == (SMALL_CATALOGUE_ITEMS_MAX, [])
