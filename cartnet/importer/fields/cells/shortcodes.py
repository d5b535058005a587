"""Removes WordPress's shortcodes, such as ``[vc_row]``, from a description.

WordPress replaces a shortcode with layout, a button or a video, so its shoppers never
see one. Only its plugins know all the names, so a shortcode is recognised by its form.
"""

import re
from functools import lru_cache
from typing import Final

_TAG: Final = re.compile(
    r"\[(?P<end>/)?(?P<name>[A-Za-z][A-Za-z0-9_-]{0,63})(?P<rest>[\s/][^\[\]]*)?\]"
)
_ATTRIBUTE: Final = re.compile(r"\s+[a-z][a-z0-9_-]*=\S")
_KNOWN_NAMES: Final = frozenset(
    "audio caption clear divider embed gallery gap playlist products video".split()
)
"""Common shortcodes that may have no attribute, no end tag and no underscore."""

_ENCODED: Final = re.compile(r"\[(vc_raw_html|vc_raw_js)\b[^\[\]]*\][^\[]*\[/\1\]")
"""Matches the shortcodes that enclose code in Base64, and no text."""


@lru_cache(maxsize=8)  # A product's variants repeat its description.
def without_shortcodes(text: str) -> str:
    """Drop the tags of shortcodes, and keep the text between them.

    Ordinary words in square brackets, such as ``[sold separately]``, stay.
    """
    if "[" not in text:
        return text
    original, text = text, _ENCODED.sub(" ", text)
    paired = {tag["name"] for tag in _TAG.finditer(text) if tag["end"]}

    def replace(tag: re.Match[str]) -> str:
        name, rest = tag["name"], tag["rest"] or ""
        if name in paired:
            # One block ends where another begins, so their words must stay apart.
            following = _TAG.match(text, tag.end())
            return "\n\n" if tag["end"] and following and not following["end"] else ""
        is_known = not rest and name in _KNOWN_NAMES
        is_code = name.islower() and (
            "_" in name or rest.strip() == "/" or _ATTRIBUTE.match(rest)
        )
        return " " if is_known or is_code else tag[0]

    stripped = _TAG.sub(replace, text)
    return original if stripped == original else stripped.strip()
