"""The reference's curl commands, run by a shell against a real sample shop."""

import json
import os
import subprocess
from contextlib import suppress
from pathlib import Path

from tests.reference.examples import RIGHTS, Exchange, format_response, run_in_memory
from tests.system.bookkeeping import run_tool
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

# Ignore the user's .curlrc and proxy, and print the status on a last line.
CURL = """curl() { command curl -q -sS --noproxy '*' -w '\\n%{http_code}' "$@"; }"""

LAGGING_READS = ("find_items", "find_orders", "list_order_events")
"""The calls that read an index or a feed, which follows the writes a moment later."""


def run_example(exchange: Exchange, variables: dict[str, str]) -> str:
    """Run a command, keep the variables that it sets, and return its response."""
    example = exchange.example
    done = subprocess.run(
        ["sh", "-c", f"{CURL}\n{example.command}"],
        env={"PATH": os.environ["PATH"], **variables},
        capture_output=True,
        encoding="utf-8",
        timeout=60,
        check=True,
    )
    text, _, status = done.stdout.rpartition("\n")
    assert status.startswith("2"), (example.command, text)
    body = json.loads(text)
    variables |= example.read_variables(body)
    return format_response(example, int(status), body)


def check_example(exchange: Exchange, variables: dict[str, str]) -> None:
    if exchange.example.call in LAGGING_READS:
        with suppress(AssertionError):  # The comparison below shows the difference.
            eventually(
                lambda: run_example(exchange, variables) == exchange.response,
                f"{exchange.example.call} shows the earlier writes",
            )
    assert run_example(exchange, variables) == exchange.response


def test_commands_get_the_responses_that_the_page_shows(tmp_path: Path) -> None:
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        run_tool(cluster, "sample", "--shop")
        operator = cluster.operator()
        token = operator.call("create_token", {"name": "examples", "rights": RIGHTS})
        operator.close()
        variables = {
            "API": f"http://127.0.0.1:{cluster.console_port}/api/v1",
            "TOKEN": token["token"],
        }
        for exchange in run_in_memory():
            check_example(exchange, variables)
        cluster.stop()
