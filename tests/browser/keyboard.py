"""Keyboard actions that wait, and a check that the keyboard is enough to use a page.

Playwright's own ``focus``, ``press`` and ``press_sequentially`` do not wait until their
element can take the focus. On a busy machine the keys then go somewhere else.
"""

from typing import Final

from playwright.sync_api import Locator, Page

_START_WALK: Final = """() => {
  const within = document.querySelector("dialog:modal") ?? document.body;
  const controls = [...within.querySelectorAll(
      "a[href], button, input, select, textarea, summary, [tabindex='0']")]
    .filter((each) => each.checkVisibility({ visibilityProperty: true }))
    .filter((each) => !each.disabled && each.tabIndex >= 0)
    .filter((each) => each.type !== "radio" || each.checked);
  const faults = new Map(controls.map((each) => [each, "not reached"]));
  const ringed = (each) => [null, "::after"].some((part) => (
    getComputedStyle(each, part).outlineStyle !== "none"));
  const look = () => {
    const here = document.activeElement;
    if (faults.get(here) !== "not reached") return;
    const shown = here.closest("label") ?? here;
    const { x, y, width, height } = shown.getClientRects()[0];
    const seen = [0.1, 0.5, 0.9].some((part) => (
      shown.contains(document.elementFromPoint(x + width * part, y + height * part))));
    if (!seen) faults.set(here, "covered");
    else if (!ringed(here) && !ringed(shown)) faults.set(here, "no ring");
    else faults.delete(here);
  };
  addEventListener("keyup", look);
  const left = () => [...faults]
    .filter(([each]) => each.checkVisibility() && !each.disabled);
  return {
    ahead: () => left().filter(([, fault]) => fault === "not reached").length,
    end() {
      removeEventListener("keyup", look);
      return left().map(([each, why]) => `${why}: ${each.outerHTML.slice(0, 120)}`);
    },
  };
}"""

_ROUNDS_MAX: Final = 12
"""Tab also stops in the browser's own interface, so one round may not be enough."""


def focus(control: Locator) -> None:
    """Focus a control, once it is visible and enabled."""
    _when_usable(control).focus()


def press(control: Locator, key: str) -> None:
    """Press a key in a control, once it is visible and enabled."""
    _when_usable(control).press(key)


def type_into(control: Locator, text: str) -> None:
    """Type into a control key by key, once it is visible and enabled."""
    _when_usable(control).press_sequentially(text)


def enter(page: Page, label: str, text: str) -> None:
    """Fill in the text box with this label, and press Enter."""
    field = page.get_by_role("textbox", name=label)
    field.fill(text)
    press(field, "Enter")


def type_text(page: Page, text: str) -> None:
    """Type at the cursor, once the page has put the focus into a field."""
    page.locator("input:focus, textarea:focus").wait_for()
    page.keyboard.type(text)


def _when_usable(control: Locator) -> Locator:
    """Return a locator that matches a control only while it can take the focus."""
    return control.locator(":scope:visible:not(:disabled)")


def keyboard_problems(page: Page) -> list[str]:
    """Tab through the page or its open dialog, starting at the current focus.

    Return the controls that were never reached or whose focus is not visible.
    """
    walk = page.evaluate_handle(_START_WALK)
    for _ in range(_ROUNDS_MAX):
        remaining = walk.evaluate("walk => walk.ahead()")
        if not remaining:
            break
        for _ in range(remaining):
            page.keyboard.press("Tab")
    problems: list[str] = walk.evaluate("walk => walk.end()")
    return problems
