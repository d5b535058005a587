"""The conversations use every name in the interfaces of the latest release."""

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any, Final

import pytest

from cartnet.base import versions
from cartnet.ops.backups.go_back import _NEW_KEYS
from tests.released import LATEST, source
from tests.released.conversation import CONVERSATIONS, FOLDER, read
from tests.released.documented_calls import read_arguments, read_routes
from tests.repository import TOP

LIST_NAMES: Final = """
import argparse, json

from cartnet.config.configuration import KEYS
from cartnet.config.settings import list_keys
from cartnet.config.stripe import StripeConfig
from cartnet.shop.api.admin_commands import ADMIN_COMMANDS
from cartnet.tools.main import make_parser

KEYS = {**KEYS, "stripe": list_keys(StripeConfig, "stripe")}
tools = make_parser()._subparsers._group_actions[0].choices
print(json.dumps({
    "tools": {
        name: [max(each.option_strings, key=len) for each in tool._actions
               if each.option_strings and each.help != argparse.SUPPRESS]
        for name, tool in tools.items()
    },
    "keys": [key for keys in KEYS.values() for key in keys],
    "verbs": list(ADMIN_COMMANDS),
}))
"""

LIST_WOOCOMMERCE_ROUTES: Final = """
import json
from cartnet.web.woocommerce.api import ROUTES

print(json.dumps([(route.method, route.pattern) for route in ROUTES]))
"""

SHARED_OPTIONS: Final = {"--help", "--config", "--data"}
"""Defined once for many tools, so one use is enough."""


NOT_PROVOKED: Final = {
    "internal": "it needs a bug",
    "4408": "it needs ten minutes of silence",
}
"""The error codes and close codes that no conversation shows, and why."""


def requests() -> list[str]:
    """Return the text of every request."""
    return [request.text for path in CONVERSATIONS.values() for request in read(path)]


def is_requested(method: str, path_pattern: str, texts: str) -> bool:
    option = "" if method == "GET" else f"-X {method} "
    return bool(re.search(rf"(?m)curl {option}'?{path_pattern}([ ?']|$)", texts))


def list_names(code: Path) -> Any:
    """Return the tools, configuration keys and admin commands of a source folder."""
    command = [sys.executable, "-c", LIST_NAMES]
    return json.loads(subprocess.check_output(command, cwd=code))


def test_calls_and_their_arguments() -> None:
    calls = read_arguments(source(LATEST) / "docs")
    texts = requests()

    missing = set()
    for call, arguments in calls.items():
        uses = " ".join(text for text in texts if f'"call": "{call}"' in text)
        names = (call, *arguments)
        missing |= {(call, name) for name in names if f'"{name}"' not in uses}
    assert len(calls) > 50
    assert missing == set()


def test_routes() -> None:
    routes = read_routes(source(LATEST) / "docs")
    texts = "\n".join(requests())

    missing = set()
    for method, path in routes:
        pattern = re.sub(r"{\w+}", r"[^/ ]+", path)
        if not is_requested(method, f"/api/v1{pattern}", texts):
            missing.add((method, path))
    assert len(routes) > 40
    assert missing == set()


def test_error_codes_and_close_codes() -> None:
    pages = source(LATEST) / "docs" / "integrator"
    http = (pages / "http.md").read_text("utf-8")
    protocol = (pages / "protocol.md").read_text("utf-8")
    # A row begins with its codes, and explains them after a colon.
    errors = " ".join(re.findall(r"(?m)^\| \d{3} \| ([^:|]+)", http))
    closes = " ".join(re.findall(r"(?m)^\| (\d{4}[\d, ]*) \|", protocol))
    codes = set(re.findall(r"\w+", f"{errors} {closes}"))

    outcomes = {each.ends for path in CONVERSATIONS.values() for each in read(path)}
    assert codes - {end.rpartition(" ")[2] for end in outcomes} == set(NOT_PROVOKED)


def test_tools_admin_commands_and_keys() -> None:
    names = list_names(source(LATEST))
    texts = requests()
    admin = " ".join(text for text in texts if "@admin>" in text).split()
    settings = "".join(path.read_text("utf-8") for path in FOLDER.rglob("*.ini"))

    missing = {verb for verb in names["verbs"] if verb not in admin}
    missing |= {key for key in names["keys"] if f"\n{key} =" not in settings}
    for tool, options in names["tools"].items():
        uses = " ".join(text for text in texts if f"cartnet {tool}" in text).split()
        wanted = {tool, *options} - SHARED_OPTIONS
        missing |= {f"{tool}: {name}" for name in wanted if name not in uses}
    assert missing == set()


@pytest.mark.standard
def test_go_back_knows_the_keys_that_the_release_rejects() -> None:
    known = set(list_names(source(LATEST))["keys"])
    added = set(list_names(TOP)["keys"]) - known

    (latest,) = (n for n, release in versions.RELEASES.items() if release == LATEST)
    assert added == {key for key, since in _NEW_KEYS.items() if since > latest}


def test_woocommerce_routes() -> None:
    command = [sys.executable, "-c", LIST_WOOCOMMERCE_ROUTES]
    routes = json.loads(subprocess.check_output(command, cwd=source(LATEST)))
    texts = "\n".join(requests())

    missing = set()
    for method, path in routes:
        # A batch is usually posted, and all options of a group share one handler.
        method = "POST" if path.endswith("batch") else method
        pattern = re.sub(r"{\w+}|woocommerce_\w+", r"[^/ ]+", path)
        prefix = "" if path.startswith("/") else "/wp-json/wc/v3/?"
        if not is_requested(method, prefix + pattern, texts):
            missing.add((method, path))
    assert len(routes) > 40
    assert missing == set()


@pytest.mark.quick
def test_full_tier_simulates_an_upgrade_from_the_release() -> None:
    script = (TOP / ".ci" / "seeds").read_text("utf-8")
    assert set(re.findall(r"(?m)^simulate (\S+) ", script)) == {LATEST}
