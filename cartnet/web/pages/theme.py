"""A shop's theme: a style sheet, fonts, pictures, and HTML for the pages' slots."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True)
class Theme:
    """The checked content of a theme folder.

    :ivar version: the hash of ``files``, which are served below ``/static/VERSION/``.
    :ivar files: ``theme.css`` and the files in ``static/``, by their relative paths.
    :ivar slots: the HTML of each slot that the theme fills, such as ``header``.
    """

    version: str
    files: dict[str, bytes]
    slots: dict[str, str]
