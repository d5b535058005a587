"""A page as somebody has it who has no mouse."""

from __future__ import annotations

from typing import Final

from playwright.sync_api import Page

_BEGIN: Final = """() => {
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
"""The browser has stops of its own, so that one Tab a control is not enough."""


def obstacles(page: Page) -> list[str]:
    """Go round a page or its dialog by Tab, from wherever the focus is.

    Return the controls that were not reached, or on which the focus cannot be seen.
    """
    walk = page.evaluate_handle(_BEGIN)
    for _ in range(_ROUNDS_MAX):
        ahead = walk.evaluate("walk => walk.ahead()")
        if not ahead:
            break
        for _ in range(ahead):
            page.keyboard.press("Tab")
    found: list[str] = walk.evaluate("walk => walk.end()")
    return found
