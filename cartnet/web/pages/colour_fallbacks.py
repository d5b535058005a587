"""Makes colour variables work without ``light-dark()``, which came with Safari 17.5.

A browser skips an ordinary declaration with an unknown function. But it accepts such a
variable, and then loses every property that uses the variable. So each pair of colours
in a variable becomes a choice between three values, made with "space toggles":
``var(--if-dark, #111)`` gives ``#111`` while ``--if-dark`` is ``initial``, and nothing
while it is blank. ``css/base.css`` declares the toggles, and every ``color-scheme``
that names one scheme sets them too.
"""

import re
from typing import Final

_LITERAL: Final = (
    r"""/\*(?s:.*?)\*/ | \\. | "(?:\\.|[^"\\\n])*" | '(?:\\.|[^'\\\n])*'"""
)
_DECLARATION: Final = re.compile(
    rf"""{_LITERAL}
    | (?<![\w\x80-\xff(-])
      (?P<variable> --[\w\x80-\xff-]++ \s*+ : (?: {_LITERAL} | [^;{{}}] )*+ )
    | (?<![\w(-]) color-scheme \s*:\s* (?:only\s+)? (?P<scheme>light|dark) (?:\s+only)?
      (?P<priority> \s*!\s*important )? (?=\s*[;}}])""",
    re.ASCII | re.IGNORECASE | re.VERBOSE,
)
_COLOUR: Final = r"(?: [^(),] | \( (?: [^()] | \( [^()]*+ \) )*+ \) )++"
_PAIR: Final = re.compile(
    rf"{_LITERAL} | \b light-dark\( (?P<light>{_COLOUR}) , (?P<dark>{_COLOUR}) \)",
    re.ASCII | re.IGNORECASE | re.VERBOSE,
)


def add_colour_fallbacks(styles: bytes) -> bytes:
    """Return a style sheet that means the same to browsers with ``light-dark()``."""
    # The syntax is ASCII, and Latin-1 preserves all other bytes.
    text = _DECLARATION.sub(_rewrite_declaration, styles.decode("latin-1"))
    return text.encode("latin-1")


def _rewrite_declaration(found: re.Match[str]) -> str:
    if found["variable"]:
        return _PAIR.sub(_rewrite_pair, found[0])
    if not found["scheme"]:
        return found[0]
    on, priority = found["scheme"].lower(), found["priority"] or ""
    off = "dark" if on == "light" else "light"
    toggles = f"--if-{on}: initial{priority}; --if-{off}: var(--if-never){priority}"
    return f"{found[0]}; {toggles}"


def _rewrite_pair(found: re.Match[str]) -> str:
    if not found["light"]:
        return found[0]
    fallback = f"var(--if-light, {found['light']}) var(--if-dark,{found['dark']})"
    return f"var(--if-modern, {found[0]}) var(--if-legacy, {fallback})"
