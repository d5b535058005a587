"""Only the model of an order decides what its stored fields mean."""

import re

import pytest

from tests.repository import TOP

STATUS = r'"(unpaid|placed|cancelled)"'
ORDER = r"\b(order|original|row|target|first|addition)\??"

PYTHON_PATTERNS = {
    "stage, has_left, is_placed or is_unshipped": (
        rf"{ORDER}\.(shown_)?status (==|!=|in|not in) \(?{STATUS}"
        rf"|{ORDER}\.status is "
        rf"|{ORDER}\.delivery (==|!=|in|not in|is) "
    ),
    "link_of": (
        r"entry\.(replaces|ships_with)\b|entry and \w+\.(staff_)?entry\.returned"
        rf"|{ORDER}\.(copied_from|is_follow_up)\b"
    ),
    "@order_rule": r"by_id\(tables, command\.order\)",
}
SCRIPT_PATTERN = (
    rf'{ORDER}\.(status [=!]== {STATUS}|delivery [=!]== ")'
    r"|entry\??\.(replaces|ships_with)\b"
)

EXCEPTIONS = {
    "stage, has_left, is_placed or is_unshipped": {
        "shop/preorders/routes.py",  # These are summaries, and not orders.
    },
    "link_of": {
        "shop/orders/links.py",
        "shop/orders/copies.py",  # It lists the links in a response.
        "shop/staff_orders/machine.py",  # It writes them.
    },
    "@order_rule": {
        # These are sagas.
        "shop/checkout/machine.py",
        "shop/swaps/machine.py",
        # These must check something before the order, or read it without a change.
        "shop/customers/email_rules.py",
        "shop/kept_orders/old_transfers.py",
        "shop/kept_orders/rules.py",
        "shop/orders/holds/sync.py",
        "shop/orders/machine.py",
        "shop/orders/steps/machine.py",
        "shop/orders/order_rule.py",
    },
}


def find(folder, glob, pattern):
    """Return the files that match, but not the simulator's independent models."""
    return {
        path.relative_to(folder).as_posix()
        for path in folder.rglob(glob)
        if "verification" not in path.parts
        and re.search(pattern, path.read_text("utf-8"))
    }


@pytest.mark.parametrize("model", PYTHON_PATTERNS)
def test_python_asks_the_model(model):
    found = find(TOP / "cartnet", "*.py", PYTHON_PATTERNS[model])

    assert found == EXCEPTIONS[model], f"Use {model}."


def test_scripts_read_the_state():
    found = find(TOP / "web_console/js", "*.js", SCRIPT_PATTERN)

    assert found == set(), "Use lib/order_state.js."
