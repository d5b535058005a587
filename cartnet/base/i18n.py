"""Marks text for translation. There are no catalogues yet, so it stays in English.

Babel's extractor finds a message only where it is a string literal passed directly to
``_``. Put values in afterwards, by name::

    _("Order %(number)s") % {"number": number}
"""

from __future__ import annotations


def _(message: str) -> str:
    """Return the translation of a message."""
    return message
