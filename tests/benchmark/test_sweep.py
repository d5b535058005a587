"""Checks that the sweep leaves no operation untimed, and that it measures rightly."""

import os
import subprocess
import sys

import pytest

from tests.benchmark.processes import tree_processor_seconds
from tests.benchmark.sweep.__main__ import format_table, sweep
from tests.benchmark.sweep.cases import CASES, VALUES, list_skipped
from tests.benchmark.sweep.meter import Result
from tests.benchmark.sweep.operations import (
    PUBLIC_CALLS,
    list_operations,
    required_arguments,
)
from tests.benchmark.sweep.shop import filled_shop

BUSY_CHILD = """
import time
while time.process_time() < 0.1:
    pass
print(flush=True)
input()
"""


def test_each_case_and_skip_names_one_operation():
    names = [operation.name for operation in list_operations()]

    assert len(names) == len(set(names))
    assert {*CASES, *list_skipped(on_postgresql=True, orders=20_000)} - {
        *names
    } == set()
    assert CASES.keys() & list_skipped(on_postgresql=False).keys() == set()


def test_each_call_has_its_required_arguments():
    skipped, missing = list_skipped(on_postgresql=False), {}
    for name, call in PUBLIC_CALLS.items():
        case = CASES.get(name)
        if name not in skipped and not callable(case):
            known = {*VALUES, *(case.args if case else ())}
            if unknown := set(required_arguments(call)) - known:
                missing[name] = unknown

    assert missing == {}, "Add a value or a case in tests/benchmark/sweep/cases.py."


def test_table_puts_the_costliest_first_and_keeps_an_interrupted_run():
    results = {
        "cheap": {200: Result(50), 2_000: Result(50, 60, 7)},
        "unfinished": {200: Result(900, 950, 3, "Refused: 409")},
        "growing": {200: Result(10), 2_000: Result(95, 99, 80)},
    }

    assert format_table(results, [200, 2_000]).splitlines()[2:] == [
        "| growing | 10 | 95 | 9.5 | 99 | 80 |  |",
        "| cheap | 50 | 50 | 1.0 | 60 | 7 |  |",
        "| unfinished | 900 |  |  | 950 | 3 | 200: Refused: 409 |",
    ]


@pytest.mark.full
def test_a_childs_time_counts_while_it_runs_and_after_it_has_ended():
    before = tree_processor_seconds(os.getpid())
    command, pipe = [sys.executable, "-c", BUSY_CHILD], subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe) as child:
        child.stdout.readline()
        assert tree_processor_seconds(os.getpid()) - before >= 0.1
        child.communicate(b"\n")

    assert tree_processor_seconds(os.getpid()) - before >= 0.08  # It is now in ticks.


@pytest.mark.full
@pytest.mark.parametrize("engine", ["replicas", "postgresql"])
def test_the_shop_refuses_no_operation(engine, request, tmp_path):
    server = request.getfixturevalue("server") if engine == "postgresql" else None

    with filled_shop(tmp_path / "sweep", 200, server) as shop:
        # Further probes would cost more than the operations, and only refine figures.
        results = dict(sweep(shop, list_operations(), probes_max=1))

    assert {name: each.problem for name, each in results.items() if each.problem} == {}
