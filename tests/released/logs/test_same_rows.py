"""Random logs give the same results, rows and digests in both releases."""

import ast
import json
import re
from collections.abc import Iterator
from typing import Final

import pytest

from tests.released import LATEST, source
from tests.released.logs.mixed_group import released_module
from tests.released.logs.random_logs import SEEDS, run

NO_LONGER_STORED: Final = ("this would make", "are too long together")
"""Parts of the rejections that are stored only before format version 7.
``../test_stored_rejections.py`` covers those.
"""

NEVER_STORED: Final = ("A tax table can have at most",)
"""The beginnings of the rejections of commands that have no idempotency key."""


@pytest.mark.parametrize("seed", SEEDS)
def test_both_releases_agree_after_every_entry(seed: int) -> None:
    run(seed)


def test_logs_have_every_command() -> None:
    for place, kind in enumerate(("balancer", "shard", "inventory")):
        known = released_module("shop.assembly.machines").machine_for(kind).rules.rules
        groups = [run(seed)[place] for seed in SEEDS]
        assert {each for group in groups for each in group.commands} == {*known}


def stored_rejections() -> list[dict[str, object]]:
    groups = [group for seed in SEEDS for group in run(seed)]
    return [json.loads(each) for group in groups for each in group.stored_rejections]


def released_messages() -> Iterator[str]:
    """Yield a pattern for the message of each call of ``stored_rejection``."""
    for path in (source(LATEST) / "cartnet" / "shop").rglob("*.py"):
        for node in ast.walk(ast.parse(path.read_text("utf-8"))):
            match node:
                case ast.Call(ast.Name("stored_rejection"), [_, message, *_]):
                    yield "".join(
                        re.escape(part.value)
                        if isinstance(part, ast.Constant)
                        else ".+"
                        for part in getattr(message, "values", [message])
                    )


def test_logs_store_every_rejection() -> None:
    stored = {each["message"] for each in stored_rejections()}
    missing = [
        pattern
        for pattern in released_messages()
        if not pattern.startswith(tuple(map(re.escape, NEVER_STORED)))
        and not any(re.fullmatch(pattern, message) for message in stored)
    ]
    assert len(missing) == len(NO_LONGER_STORED), "\n".join(missing)
    assert all(re.escape(part) in "".join(missing) for part in NO_LONGER_STORED)


def test_logs_decline_a_checkout_for_every_reason() -> None:
    reasons = {each.get("details", {}).get("reason") for each in stored_rejections()}
    assert reasons >= {*released_module("shop.pricing.declines")._ERRORS}
