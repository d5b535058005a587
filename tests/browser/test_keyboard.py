"""The keyboard actions wait for their controls, and the other tests use them."""

import re
from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect

from tests.browser.keyboard import press

UNWAITED = re.compile(r"(?<!keyboard)\.(press\(|press_sequentially\(|focus\(\))")


@pytest.mark.parametrize("attribute", ["hidden", "disabled"])
def test_press_waits_for_its_control(chromium: Browser, attribute: str) -> None:
    with chromium.new_page() as page:
        page.set_content(f"<input {attribute}>")
        field = page.locator("input")
        field.evaluate(
            "(field, name) => { setTimeout(() => field.removeAttribute(name), 300); }",
            attribute,
        )

        press(field, "a")

        expect(field).to_have_value("a")


@pytest.mark.standard
def test_no_test_uses_the_actions_that_do_not_wait() -> None:
    users = [
        path.name
        for path in Path(__file__).parent.rglob("*.py")
        if UNWAITED.search(path.read_text(encoding="utf-8"))
    ]
    assert users == ["keyboard.py"]
