"""Calls are sent through their definitions, so that mypy checks them."""

import ast
import re
import subprocess
import sys
from pathlib import Path

import msgspec
import pytest

import cartnet
from cartnet.replication.rpc.arguments import Arguments
from cartnet.shop.api.call import Call
from cartnet.shop.assembly.definitions import CALLS
from cartnet.web.definitions import CONSOLE_CALLS

PACKAGE = Path(cartnet.__file__).parent

MAY_USE_STRINGS = (
    "replication/",  # It cannot import the shop's definitions.
    "verification/",  # The checkers are independent of the code that they check.
    "shop/checkout/batches.py",  # These two are the checkout's fast path.
    "shop/checkout/coordinator.py",
)

SENDER = re.compile(r"(\w*_)?(call|ask|forward|dispatch)(_\w+)?|_?send|Request|\w+Call")


class PageArgs(Arguments, frozen=True):
    start: int = msgspec.field(name="from", default=0)
    limit: int = 10


LIST = Call("list", PageArgs, "replica", group="any")


@pytest.mark.parametrize(
    ("call", "sent"),
    [
        (LIST(), b"{}"),
        (LIST(limit=10, start=0), b'{"limit":10,"from":0}'),
        (LIST(1, limit=2), b'{"from":1,"limit":2}'),
        (LIST.bind(PageArgs(1, 10)), b'{"from":1}'),
    ],
)
def test_only_a_struct_omits_its_defaults(call, sent):
    assert msgspec.json.encode(call.args) == sent


@pytest.mark.full
def test_mypy_reports_each_planted_mistake():
    path = Path(__file__).with_name("planted_mistakes.py")
    planted = {
        (str(number), line.partition("  # ")[2])
        for number, line in enumerate(path.read_text().splitlines(), 1)
        if "  # " in line
    }

    mypy = subprocess.run(
        [sys.executable, "-m", "mypy", path],
        cwd=PACKAGE.parent,
        capture_output=True,
        text=True,
        check=False,
    )

    reported = re.findall(r":(\d+): error: .*\[([a-z-]+)\]\n", mypy.stdout)
    assert planted
    assert set(reported) == planted, mypy.stdout + mypy.stderr


def calls_named_by_strings(source: str) -> list[str]:
    """Return the names of calls that are passed as literals to a sending function."""
    names = CALLS.keys() | CONSOLE_CALLS.keys()
    if names.isdisjoint(source.split('"')):
        return []  # Parsing every file would be slow.
    return [
        argument.value
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.Call)
        for argument in (
            *node.args,
            *(k.value for k in node.keywords if k.arg == "call"),
        )
        if isinstance(argument, ast.Constant)
        and argument.value in names
        and SENDER.fullmatch(ast.unparse(node.func).rpartition(".")[2])
    ]


def test_no_call_is_sent_by_a_string():
    assert calls_named_by_strings('group.call_member(name, "ping")') == ["ping"]
    found = [
        f"{path}: {name}"
        for path in PACKAGE.rglob("*.py")
        if not path.relative_to(PACKAGE).as_posix().startswith(MAY_USE_STRINGS)
        for name in calls_named_by_strings(path.read_text())
    ]
    assert not found, "Use cartnet.shop.api.sender.send in:\n" + "\n".join(found)
