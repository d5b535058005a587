"""Random logs give the same results, rows and digests in both releases."""

from __future__ import annotations

import ast
import json
import re
import sys
from collections.abc import Iterator
from contextlib import ExitStack, closing
from functools import cache
from typing import Final, get_args

import pytest

from cartnet.verification.simulator.release import load
from tests import TIMES
from tests.released import (
    BEFORE_V8,
    BEFORE_V9,
    BEFORE_V10,
    BEFORE_V11,
    BEFORE_V12,
    BEFORE_V13,
    BEFORE_V14,
    releases_from,
    source,
)
from tests.released.logs.customers import Customers
from tests.released.logs.groups import Groups, released_commands
from tests.released.logs.mixed_group import MixedGroup, machine_for
from tests.released.logs.staff import Staff
from tests.released.logs.version_8 import Version8Customers, Version8Staff
from tests.released.logs.version_9 import Version9Customers, Version9Staff
from tests.released.logs.version_10 import Version10Customers, Version10Staff
from tests.released.logs.version_11 import Version11Customers, Version11Staff
from tests.released.logs.version_12 import Version12Customers, Version12Staff
from tests.released.logs.version_13 import Version13Customers, Version13Staff

ACTORS: Final = {
    BEFORE_V8: (Staff, Customers),
    BEFORE_V9: (Version8Staff, Version8Customers),
    BEFORE_V10: (Version9Staff, Version9Customers),
    BEFORE_V11: (Version10Staff, Version10Customers),
    BEFORE_V12: (Version11Staff, Version11Customers),
    BEFORE_V13: (Version12Staff, Version12Customers),
    BEFORE_V14: (Version13Staff, Version13Customers),
}

each_release = pytest.mark.parametrize("release", releases_from(BEFORE_V8))

SEEDS: Final = range(10 * (TIMES or 1))
ACTIONS: Final = 1_000

LIMITS: Final = {
    "CART_LINES_MAX": 5,
    "CART_TEXT_BYTES_MAX": 200,
    "CATALOGUE_ITEMS_MAX": 14,
    "DISCOUNTS_MAX": 5,
    "DISCOUNT_RULES_BYTES_MAX": 150,
    "IMPORT_STEP_ROWS": 3,
    "INVOICES_MAX": 2,
    "ITEM_IDS_MAX": 4,
    "KEYS_PER_USER_MAX": 10,
    "ORDERS_ANONYMISED_AT_ONCE_MAX": 3,
    "ORDER_CHANGES_MAX": 8,
    "OWN_PAGES_MAX": 2,
    "REDIRECTS_MAX": 3,
    "REFUNDS_MAX": 3,
    "SALES_MAX": 4,
    "SCAN_STEP_ROWS": 5,
    "SMALL_CATALOGUE_ITEMS_MAX": 9,
    "STAFF_NOTES_MAX": 2,
    "TAX_TABLE_ROWS_MAX": 4,
    "TAX_TABLE_STEP_ROWS_MAX": 2,
    "UPLOADED_REVIEWS_MAX": 8,
    "WEBHOOKS_MAX": 2,
}
"""Limits for both releases, small enough for a short log to reach each of them."""

NO_LONGER_STORED: Final = ("this would make", "are too long together")
"""Parts of the rejections that are stored only before format version 7.
``../test_stored_rejections.py`` covers those.
"""

NEVER_STORED: Final = ("A tax table can have at most",)
"""The beginnings of the rejections of commands that have no idempotency key."""


def patch_limits(patch: pytest.MonkeyPatch) -> None:
    """Lower the limits in every module of either release that uses them."""
    modules = [
        module
        for name, module in list(sys.modules.items())
        if name.startswith("cartnet") and not name.endswith(".limits")
    ]
    for name, value in LIMITS.items():
        for module in modules:
            if name in vars(module):
                patch.setattr(module, name, value)


@cache
def run(release: str, seed: int) -> list[MixedGroup]:
    """Apply random commands to a shop's groups, and return the groups.

    The shop uses the release's new features only after the first fifth of the log.
    """
    groups = Groups(release, seed)
    staff, customers = (actor(groups) for actor in ACTORS[release])
    with ExitStack() as stack:
        patch_limits(stack.enter_context(pytest.MonkeyPatch.context()))
        for group in groups.all.values():
            stack.enter_context(closing(group))
        for new_features, count in ((False, ACTIONS // 5), (True, ACTIONS * 4 // 5)):
            actions = staff.actions(new_features=new_features)
            actions |= customers.actions(new_features=new_features)
            for action in groups.random.choices(
                [*actions], [*actions.values()], k=count
            ):
                groups.time += groups.random.choices((0, 7, 90_000), (300, 100, 1))[0]
                action()
            for group in groups.all.values():
                group.compare_rows(f"{group.index} entries")
                group.require_version()
    return list(groups.all.values())


@pytest.mark.parametrize("seed", SEEDS)
@each_release
def test_both_releases_agree_after_every_entry(release: str, seed: int) -> None:
    run(release, seed)


@each_release
def test_logs_have_every_command(release: str) -> None:
    for place, kind in enumerate(("balancer", "shard", "inventory")):
        if release == BEFORE_V8:
            union = ("DirectoryCommand", "ShardCommand", "InventoryCommand")[place]
            known = get_args(getattr(released_commands(release), union))
        else:
            known = machine_for(load(source(release)).module, kind).rules.rules
        groups = [run(release, seed)[place] for seed in SEEDS]
        assert {each for group in groups for each in group.commands} == {*known}


def stored_rejections(release: str) -> list[dict[str, object]]:
    groups = [group for seed in SEEDS for group in run(release, seed)]
    return [json.loads(each) for group in groups for each in group.stored_rejections]


def released_messages(release: str) -> Iterator[str]:
    """Yield a pattern for the message of each call of ``stored_rejection``."""
    for path in (source(release) / "cartnet" / "shop").rglob("*.py"):
        for node in ast.walk(ast.parse(path.read_text("utf-8"))):
            match node:
                case ast.Call(ast.Name("stored_rejection"), [_, message, *_]):
                    yield "".join(
                        re.escape(part.value)
                        if isinstance(part, ast.Constant)
                        else ".+"
                        for part in getattr(message, "values", [message])
                    )


@each_release
def test_logs_store_every_rejection(release: str) -> None:
    stored = {each["message"] for each in stored_rejections(release)}
    missing = [
        pattern
        for pattern in released_messages(release)
        if not pattern.startswith(tuple(map(re.escape, NEVER_STORED)))
        and not any(re.fullmatch(pattern, message) for message in stored)
    ]
    assert len(missing) == len(NO_LONGER_STORED), "\n".join(missing)
    assert all(re.escape(part) in "".join(missing) for part in NO_LONGER_STORED)


@each_release
def test_logs_decline_a_checkout_for_every_reason(release: str) -> None:
    reasons = {
        each.get("details", {}).get("reason") for each in stored_rejections(release)
    }
    assert reasons >= {*load(source(release)).module("shop.pricing.declines")._ERRORS}
