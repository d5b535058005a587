"""The conversations use every name in the interfaces of each release since 0.5.0."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any, Final

import pytest

from cartnet.ops.backups.go_back import _NEW_KEYS
from tests.released import (
    BEFORE_V7,
    BEFORE_V9,
    BEFORE_V10,
    FORMATS,
    LATEST,
    RELEASES,
    releases_from,
    source,
)
from tests.released.conversation import conversations_of, read
from tests.released.documented_calls import read_arguments, read_routes
from tests.repository import TOP

each_release = pytest.mark.parametrize("release", releases_from(BEFORE_V7))

IMPORTS_BEFORE_V7: Final = """
from cartnet.tools.main import _parser
from cartnet.topology.settings import KEYS
from cartnet.wire.verbs import VERBS
"""

IMPORTS: Final = """
from cartnet.config.configuration import KEYS
from cartnet.config.settings import list_keys
from cartnet.config.stripe import StripeConfig
from cartnet.shop.api.admin_commands import ADMIN_COMMANDS as VERBS
from cartnet.tools.main import make_parser as _parser

KEYS = {**KEYS, "stripe": list_keys(StripeConfig, "stripe")}
"""

LIST_NAMES: Final = """
import argparse, json

tools = _parser()._subparsers._group_actions[0].choices
print(json.dumps({
    "tools": {
        name: [max(each.option_strings, key=len) for each in tool._actions
               if each.option_strings and each.help != argparse.SUPPRESS]
        for name, tool in tools.items()
    },
    "keys": [key for keys in KEYS.values() for key in keys],
    "verbs": list(VERBS),
}))
"""

LIST_WOOCOMMERCE_ROUTES: Final = """
import json
from cartnet.web.woocommerce.api import ROUTES

print(json.dumps([(route.method, route.pattern) for route in ROUTES]))
"""

SHARED_OPTIONS: Final = {"--help", "--config", "--data"}
"""Defined once for many tools, so one use is enough."""


def requests(release: str) -> list[str]:
    """Return the text of every request that covers a release."""
    paths = conversations_of(release)
    return [request.text for path in paths for request in read(path)]


def is_requested(method: str, path_pattern: str, texts: str) -> bool:
    option = "" if method == "GET" else f"-X {method} "
    return bool(re.search(rf"(?m)curl {option}'?{path_pattern}([ ?']|$)", texts))


def list_names(code: Path, imports: str) -> Any:
    """Return the tools, configuration keys and admin commands of a source folder."""
    command = [sys.executable, "-c", imports + LIST_NAMES]
    return json.loads(subprocess.check_output(command, cwd=code))


@each_release
def test_calls_and_their_arguments(release: str) -> None:
    calls = read_arguments(source(release) / "docs")
    texts = requests(release)

    missing = set()
    for call, arguments in calls.items():
        uses = " ".join(text for text in texts if f'"call": "{call}"' in text)
        names = (call, *arguments)
        missing |= {(call, name) for name in names if f'"{name}"' not in uses}
    assert len(calls) > 50
    assert missing == set()


@each_release
def test_routes(release: str) -> None:
    routes = read_routes(source(release) / "docs")
    texts = "\n".join(requests(release))

    missing = set()
    for method, path in routes:
        pattern = re.sub(r"{\w+}", r"[^/ ]+", path)
        if not is_requested(method, f"/api/v1{pattern}", texts):
            missing.add((method, path))
    assert len(routes) > 40
    assert missing == set()


@each_release
def test_tools_admin_commands_and_keys(release: str) -> None:
    imports = IMPORTS_BEFORE_V7 if release == BEFORE_V7 else IMPORTS
    names = list_names(source(release), imports)
    texts = requests(release)
    admin = " ".join(text for text in texts if "@admin>" in text).split()
    folders = {path.parent for path in conversations_of(release)}
    files = [path for folder in folders for path in folder.glob("*.ini")]
    settings = "".join(path.read_text("utf-8") for path in files)

    missing = {verb for verb in names["verbs"] if verb not in admin}
    missing |= {key for key in names["keys"] if f"\n{key} =" not in settings}
    for tool, options in names["tools"].items():
        uses = " ".join(text for text in texts if f"cartnet {tool}" in text).split()
        wanted = {tool, *options} - SHARED_OPTIONS
        missing |= {f"{tool}: {name}" for name in wanted if name not in uses}
    assert missing == set()


@pytest.mark.parametrize(
    "release",
    [*releases_from(BEFORE_V9)[:-1], pytest.param(LATEST, marks=pytest.mark.standard)],
)
def test_go_back_knows_the_keys_that_a_release_rejects(release: str) -> None:
    known = set(list_names(source(release), IMPORTS)["keys"])
    added = set(list_names(TOP, IMPORTS)["keys"]) - known

    assert added == {k for k, since in _NEW_KEYS.items() if since > FORMATS[release]}


@pytest.mark.parametrize("release", releases_from(BEFORE_V10))
def test_woocommerce_routes(release: str) -> None:
    command = [sys.executable, "-c", LIST_WOOCOMMERCE_ROUTES]
    routes = json.loads(subprocess.check_output(command, cwd=source(release)))
    texts = "\n".join(requests(release))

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
def test_full_tier_simulates_an_upgrade_from_each_release() -> None:
    script = (TOP / ".ci" / "seeds").read_text("utf-8")
    assert re.findall(r"(?m)^simulate (\S+) ", script) == list(RELEASES)
