"""Reads an item's description, as plain text and as Markdown."""

from __future__ import annotations

import re
from functools import lru_cache
from typing import TYPE_CHECKING, Final

from cartnet.base.limits import DESCRIPTION_CHARACTERS_MAX, DESCRIPTION_MARKDOWN_CHARACTERS_MAX
from cartnet.importer.fields.cells.html_markdown import Markdown, escape_text, to_markdown
from cartnet.importer.fields.cells.html_text import plain_text
from cartnet.importer.products.values.attributes import read_attributes
from cartnet.importer.rows.text import shorten

if TYPE_CHECKING:
    from cartnet.importer.fields.context import Context
    from cartnet.importer.products.completion import ItemRow

_ROOM_MIN: Final = 100  # Enough for the markup around an ellipsis.
_STRUCK_OUT: Final = re.compile(r"</(del|s|strike)>", re.IGNORECASE)


def description_fields(item: ItemRow, context: Context) -> dict[str, str]:
    """Return ``description`` and ``description_markdown``, which may be empty."""
    row, header = item.row, context.header
    short, long, markdown = map(row.text, ("short", "description", "description_markdown"))
    if header.is_own_export:
        return {"description": long or short, "description_markdown": markdown}
    texts, attributes = [short, long], ""
    if is_wordpress := header.source == "WooCommerce":
        # WooCommerce shows a variation's description beside that of its product.
        texts += (parent.text("description") for parent in item.parents)
        texts = [text.replace("\\n", "\n") for text in texts]
    if header.source:
        attributes = read_attributes(item, header)
    if attributes and (markdown or "description" in context.options.columns):
        row.note("Attributes were left out, because you chose the description's column")
        attributes = ""
    if not (attributes or any(texts)):
        return {"description": "", "description_markdown": markdown}
    parts = _distinct(texts)
    item.has_only_additions = not (markdown or plain_text(texts[1] or texts[0]))
    plain = "\n\n".join(map(plain_text, parts))
    plain, is_cut = _append(plain, attributes, DESCRIPTION_CHARACTERS_MAX)
    if is_cut:
        row.note(f"Descriptions were shortened to {DESCRIPTION_CHARACTERS_MAX} characters")
    if len(attributes) > DESCRIPTION_CHARACTERS_MAX:
        row.note(
            "Some attributes of these items do not fit into the description. Check that"
            " nothing is missing that customers must know, such as allergens",
            is_warning=True,
        )
    # Markdown may be longer than plain text, so it can keep what an addition displaced.
    needs_room = is_cut and len(parts) + bool(attributes) > 1
    is_formatted = any(to_markdown(p, keeps_lines=is_wordpress).text for p in parts)
    if not markdown and (is_formatted or needs_room):
        markdown, is_cut = _join_markdown(parts, attributes, keeps_lines=is_wordpress)
        if is_cut:
            row.note("Formatted descriptions were shortened")
    html = "".join(dict.fromkeys(texts))
    if _STRUCK_OUT.search(html):
        row.note("Struck-out text in descriptions was left out")
    if "<img" in html.lower():
        row.note("Pictures within descriptions were left out")
    elif not markdown and any(plain_text(t).count("<") < t.count("<") for t in texts):
        row.note("HTML in descriptions was converted to text")
    return {"description": plain, "description_markdown": markdown}


def _distinct(texts: list[str]) -> tuple[str, ...]:
    """Drop the texts that are blank, or only the first words of a later one."""
    words = [[word.rstrip(".…") for word in plain_text(text).split()] for text in texts]
    return tuple(
        text
        for at, (text, own) in enumerate(zip(texts, words, strict=True))
        if own and not any(later[: len(own)] == own for later in words[at + 1 :])
    )


def _append(text: str, attributes: str, limit: int) -> tuple[str, bool]:
    """Join two texts, cutting the attributes last. Also return whether any was cut."""
    room = limit - len(attributes and f"\n\n{attributes}")
    kept = shorten(text, room) if room > 0 else "", shorten(attributes, limit)
    return "\n\n".join(filter(None, kept)), kept != (text, attributes)


# Cached, because the variants of a product all repeat the same description.
@lru_cache(maxsize=1)
def _join_markdown(parts: tuple[str, ...], attributes: str, *, keeps_lines: bool) -> Markdown:
    """Convert each part on its own, so that its unclosed tags affect no other."""
    end = escape_text(attributes, DESCRIPTION_MARKDOWN_CHARACTERS_MAX).text
    room = DESCRIPTION_MARKDOWN_CHARACTERS_MAX - len(end and f"\n\n{end}")
    texts, is_cut = [], False
    for part in parts:
        if is_cut := is_cut or room < _ROOM_MIN:
            break
        found = to_markdown(part, keeps_lines=keeps_lines)
        if len(found.text) > room:
            found = to_markdown(part, keeps_lines=keeps_lines, limit=room)
        text, is_cut = found if found.text else escape_text(plain_text(part), room)
        texts.append(text)
        room -= len(f"{text}\n\n")
    return Markdown("\n\n".join(filter(None, (*texts, end))), is_cut)
