"""The fallbacks for ``light-dark()``. Their effect is tested in a browser."""

import re
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.web.pages.colour_fallbacks import add_colour_fallbacks
from cartnet.web.pages.theme import load_theme

WORDS = (
    *("--a:", "color-scheme:", "light-dark(", "light", "dark", "!important", "é"),
    *("rgb(", "/*", "*/", *"(),;{}\\\"' \n"),
)


def rewrite(styles: str) -> str:
    return add_colour_fallbacks(styles.encode()).decode()


@pytest.mark.parametrize(
    ("light", "dark"),
    [("#fff", " #111"), ("rgb(1, 2, 3)", "\n var(--b, rgb(0 0 0 / 5%))\n")],
)
def test_pair_in_a_variable(light: str, dark: str) -> None:
    pair = f"light-dark({light},{dark})"
    choice = (
        f"var(--if-modern, {pair})"
        f" var(--if-legacy, var(--if-light, {light}) var(--if-dark,{dark}))"
    )
    rule = "a{/* it's */--größe: 0 1px %s, 0 2px %s !important}"
    assert rewrite(rule % (pair, pair)) == rule % (choice, choice)


def test_single_scheme_sets_the_toggles_with_its_priority() -> None:
    assert rewrite("a{color-scheme: only dark!important}") == (
        "a{color-scheme: only dark!important;"
        " --if-dark: initial!important; --if-light: var(--if-never)!important}"
    )


@pytest.mark.parametrize(
    "styles",
    [
        "a { color: red; color: light-dark(red, blue) }",
        "a { color-scheme: light dark; --my-color-scheme: dark; }",
        "a { --b: 'light-dark(red, blue)'; content: 'color-scheme: dark;' }",
        "/* --b: light-dark(red, blue); */",
        ".a--b:hover { color: light-dark(red, blue) }",
        "@media (prefers-color-scheme: dark) {} @supports (color-scheme: dark) {}",
        "@supports (--a: light-dark(red, blue)) {}",
    ],
)
def test_everything_else_is_unchanged(styles: str) -> None:
    assert rewrite(styles) == styles


@given(st.lists(st.sampled_from(WORDS), max_size=40).map("".join))
def test_nothing_is_lost(styles: str) -> None:
    result = rewrite(styles)
    rest = iter(result)
    assert all(character in rest for character in styles)
    assert re.findall("[{}]", result) == re.findall("[{}]", styles)


def test_theme_gets_fallbacks(tmp_path: Path) -> None:
    (tmp_path / "theme.css").write_text(":root { --bg: light-dark(#fff, #111) }")
    assert b"var(--if-dark, #111)" in load_theme(tmp_path).files["theme.css"]
