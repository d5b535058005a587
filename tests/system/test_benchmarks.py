"""The benchmarks of the storefront still run, at sizes that measure nothing."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.benchmark.figures import Figure, Table
from tests.postgres import server
from tests.released import LATEST

needs_postgresql = pytest.mark.skipif(server.BIN is None, reason="needs PostgreSQL")


def run_benchmark(name: str, options: str) -> str:
    done = subprocess.run(
        [sys.executable, "-m", f"tests.benchmark.{name}", *options.split()],
        cwd=Path(__file__).parents[2],
        capture_output=True,
        text=True,
        check=False,
    )
    assert (done.returncode, done.stderr) == (0, ""), done.stdout
    return done.stdout


@pytest.mark.parametrize(
    "layout",
    ["one-server", "replicas", pytest.param("postgresql", marks=needs_postgresql)],
)
def test_rush_sells_exactly_its_units(layout):
    sizes = "--items 5 --regulars 2 --rush 40 --units 10"
    times = "--warm-up 0 --seconds 1 --rush-seconds 1"
    output = run_benchmark("rush", f"--layout {layout} {sizes} {times}")
    assert "Exactly 10 units were sold, and none early." in output
    assert ("killed the process" in output) == (layout == "replicas")
    assert "% of pages live within 1 s" in output
    assert "not_yet_available" not in output
    assert "bad_request" not in output
    assert "shown: file" not in output


def test_rush_resumes_after_its_leader_is_isolated():
    sizes = "--items 5 --regulars 2 --rush 40 --units 10"
    times = "--warm-up 0 --seconds 1 --rush-seconds 2"
    output = run_benchmark("rush", f"--layout replicas --isolate {sizes} {times}")
    assert "isolated it0" in output
    assert "Exactly 10 units were sold, and none early." in output


def test_rush_takes_turns_with_a_release():
    sizes = "--layout one-server --items 1 --regulars 1 --rush 4 --units 2"
    times = "--warm-up 0 --seconds 0.1 --rush-seconds 0 --repeats 2"
    output = run_benchmark("rush", f"--against {LATEST} {sizes} {times}")
    ours, theirs = "one-server", f"one-server of {LATEST}"
    assert re.findall("after the rush; (.+?):", output) == [ours, theirs, theirs, ours]
    assert f"| 2 (2 to 2) | 2 (2 to 2) | 1.00 x {theirs} |" in output
    assert "| pages marked as stale |" in output


def test_comparison_measures_both_versions():
    sizes = "--repeats 1 --items 1 --guests 2 --rush 4 --units 2 --watchers 3"
    parts = "--only first-page visit rush stock"
    output = run_benchmark("rush.compare", f"{sizes} {parts}")
    assert "| requests besides pictures | 7 | 7 |" in output
    assert output.count("| ms of processor") == 4
    assert "| messages |" in output


@pytest.mark.parametrize(
    "layout", ["demo --together", pytest.param("postgresql", marks=needs_postgresql)]
)
def test_purchase_measures_both_versions(layout):
    output = run_benchmark("purchase", f"--layout {layout} --count 2 --repeats 1")
    assert output.count("ms of processor for a purchase: ") == 2
    assert "round by round" in output


def test_ratios_pair_the_results_of_each_round():
    table = Table(["new", "old"])
    for system, value in ("new", 2), ("old", 1), ("old", 8), ("new", 4):
        table.add("demo", system, [Figure("ms", value)])

    assert table.ratios_by_round("demo", "ms") == [2, 0.5]


def test_targets_measures_every_row():
    output = run_benchmark("targets", "--items 20 --seconds 0.5 --repeats 1")
    assert output.count("| a second |") == 5
    assert "| MiB |" in output


def test_arrivals_are_measured_with_statistics_off_and_on():
    output = run_benchmark("arrivals", "--warm-up 0 --seconds 0.1 --repeats 1")
    assert output.count("| a second |") == 3
    assert "visits were counted" in output


@pytest.mark.parametrize(
    "layout", ["replicas", pytest.param("postgresql", marks=needs_postgresql)]
)
def test_rename_changes_no_price_amid_failovers(layout):
    output = run_benchmark("rename", f"--items 3000 --layouts {layout} --seconds 60")
    assert "longest order, failover in the scan" in output
    assert "No price changed." in output


def test_dated_sale_measures_its_start_and_end():
    output = run_benchmark("dated_sale", "--items 20 --layouts one-server")
    assert output.count("| s until sorting by price is right |") == 2
