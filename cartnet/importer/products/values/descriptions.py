"""Reads an item's description, as plain text and as Markdown.

For the manual:

A ``Short description`` is put before the long one, unless the long one starts with it.
In product feeds and the exports of WooCommerce, Wix, Etsy, eBay, PrestaShop, Ecwid and
BigCommerce, attributes that make no variants follow as lines such as
``Allergens: Sulphites``.

- Attributes that WooCommerce hid from customers are left out, like BigCommerce's custom
  fields that begin with ``__``. So are Magento's attributes and Shopify's metafields,
  because the file does not say whether customers saw them.
- WordPress's shortcodes, such as ``[vc_row]``, are dropped, but not the text between
  their tags.
- If a row has attributes but no description, only a new item gets them, so that your
  own text stays.
- If the result is too long, the text is shortened before the attributes are, and the
  report says so.
- If you choose the description's column yourself, no short description or attribute is
  added.
"""

import re
from typing import Final

from cartnet.base.limits import (
    DESCRIPTION_CHARACTERS_MAX,
    DESCRIPTION_MARKDOWN_CHARACTERS_MAX,
)
from cartnet.importer.fields.cells.flags import yes_or_no
from cartnet.importer.fields.cells.html_markdown import to_markdown
from cartnet.importer.fields.cells.html_text import plain_text
from cartnet.importer.fields.cells.markdown_escapes import escape_text
from cartnet.importer.fields.cells.shortcodes import without_shortcodes
from cartnet.importer.fields.context import Context
from cartnet.importer.products.completion import ItemRow
from cartnet.importer.products.errors import InvalidCell
from cartnet.importer.products.values.attributes import read_attributes
from cartnet.importer.rows.text import quoted, shorten

_STRUCK_OUT: Final = re.compile(r"</(del|s|strike)>", re.IGNORECASE)


def description_fields(item: ItemRow, context: Context) -> dict[str, str]:
    """Return ``description`` and ``description_markdown``, which may be empty."""
    row, header = item.row, context.header
    short, long = row.text("short"), row.text("description")
    markdown = row.text("description_markdown")
    if "description_markdown" in header.optional and yes_or_no(markdown) is not None:
        reason = f"expected a description, not {quoted(markdown)}"
        raise InvalidCell("description_markdown", reason)
    if flag := row.text("is markdown"):
        if yes_or_no(flag) is None:
            raise InvalidCell("is markdown", f"expected yes or no, not {quoted(flag)}")
        if yes_or_no(flag) and long:
            return {"description": "", "description_markdown": long}
    if header.is_own_export:
        return {"description": long or short, "description_markdown": markdown}
    texts = [short, long]
    if is_wordpress := header.source == "WooCommerce":
        # WooCommerce shows a variation's description beside that of its product.
        texts += (parent.text("description") for parent in item.parents)
        texts = [without_shortcodes(text.replace("\\n", "\n")) for text in texts]
    attributes = read_attributes(item, header) if header.source else ""
    if attributes and (markdown or "description" in context.options.columns):
        row.note("Attributes were left out, because you chose the description's column")
        attributes = ""
    if not (attributes or any(texts)):
        return {"description": "", "description_markdown": markdown}
    parts = _distinct(texts)
    item.has_only_additions = not (markdown or plain_text(texts[1] or texts[0]))
    limit = DESCRIPTION_CHARACTERS_MAX
    plain, is_cut = _join(list(map(plain_text, parts)), attributes, limit)
    if is_cut:
        row.note(f"Descriptions were shortened to {limit} characters")
    if len(attributes) > limit:
        text = "Attributes were shortened. Check for missing facts, such as allergens"
        row.note(text, is_warning=True)
    # Markdown may be longer than plain text, so it can keep what an addition displaced.
    needs_room = is_cut and len(parts) + bool(attributes) > 1
    # Each part is converted on its own, so that its unclosed tags affect no other.
    converted = {part: to_markdown(part, keeps_lines=is_wordpress) for part in parts}
    if not markdown and (needs_room or any(each.text for each in converted.values())):
        blocks = [
            converted[part].text or escape_text(plain_text(part)) for part in parts
        ]
        limit = DESCRIPTION_MARKDOWN_CHARACTERS_MAX
        markdown, is_cut = _join(blocks, escape_text(attributes), limit)
        if is_cut or any(each.is_shortened for each in converted.values()):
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


def _join(parts: list[str], attributes: str, limit: int) -> tuple[str, bool]:
    """Join texts, cutting the attributes last. Also return whether any was cut."""
    text = "\n\n".join(parts)
    room = limit - len(attributes and f"\n\n{attributes}")
    kept = shorten(text, room) if room > 0 else "", shorten(attributes, limit)
    return "\n\n".join(filter(None, kept)), kept != (text, attributes)
