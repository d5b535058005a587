"""The state machines store the same rejection messages as release 0.5.0.

Its recorded logs provoke every rejection that it could store. The later ones are
covered by ``logs/test_same_rows.py``.
"""

import json
import re
from functools import cache
from pathlib import Path

import pytest

import cartnet.shop
from cartnet.shop.machines.stored_rejections import _REWORDINGS, reword
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.sales.rules import _RUNNING
from tests.released.logs import recording

NEWER_CALLS = {
    "books/series.py": 2,
    "carts/rules.py": 3,
    "carts/texts.py": 2,
    "catalogue/bulk_changes.py": 6,
    "catalogue/expected_prices.py": 1,
    "catalogue/import_jobs.py": 2,
    "catalogue/inheritance/offers.py": 1,
    "catalogue/renaming/rename_rules.py": 2,
    "catalogue/renaming/renames.py": 2,
    "catalogue/size.py": 1,
    "discounts/rules.py": 4,
    "discounts/selection.py": 1,
    "machines/content_versions.py": 1,
    "machines/preconditions.py": 1,
    "notifications/confirmations.py": 4,
    "orders/app_holds.py": 1,
    "orders/copies.py": 1,
    "orders/corrections.py": 7,
    "orders/exchange_refunds.py": 1,
    "orders/fulfilment.py": 5,
    "orders/invoicing.py": 4,
    "orders/next_number.py": 1,
    "orders/packing.py": 2,
    "pages/rules.py": 3,
    "pricing/declines.py": 1,
    "product_reviews/rules.py": 2,
    "redirects/rules.py": 2,
    "refunds/moves.py": 1,
    "refunds/rules.py": 12,
    "refunds/shipping_hold.py": 1,
    "sales/rules.py": 7,
    "settings/rules.py": 1,
    "staff_orders/additions.py": 4,
    "staff_orders/follow_ups.py": 8,
    "swaps/rejections.py": 6,
    "tax_table/rules.py": 3,
    "webhooks/machine.py": 2,
}
"""The number of calls of ``stored_rejection`` that no log of the release can reach."""


@cache
def stored_messages() -> set[str]:
    """Replay the logs, which checks their digests, and return the stored messages."""
    messages = set()
    for log in recording.read(recording.FOLDER / "stored-rejections.jsonl.xz"):
        with recording.replayed(log) as today:
            today.cursor.execute(
                "SELECT refusal FROM remembered_keys WHERE refusal IS NOT NULL"
            )
            messages |= {json.loads(refusal)["message"] for (refusal,) in today.cursor}
    return messages


@pytest.mark.quick
def test_logs_provoke_every_stored_rejection():
    """Count a new call of ``stored_rejection`` in ``NEWER_CALLS``."""
    call_count = sum(
        len(re.findall(r"(?<!def )\bstored_rejection\(", path.read_text("utf-8")))
        for path in Path(cartnet.shop.__path__[0]).rglob("*.py")
    )
    assert len(stored_messages()) == call_count - sum(NEWER_CALLS.values())


@pytest.mark.quick
def test_every_rewording_applies_to_a_stored_message():
    reasons = ("region_missing", "payment_method_unavailable", "payment_missing")
    newer = [Declined(reason).to_rejection().message for reason in reasons]
    newer.append(_RUNNING.message)
    reworded = {each for each in {*stored_messages(), *newer} if reword(each) != each}
    assert len(reworded) == len(_REWORDINGS)
