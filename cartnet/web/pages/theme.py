"""Loads a theme: a style sheet, fonts, pictures, and HTML for the pages' slots."""

import os
import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path
from typing import Final

from cartnet.config.ini_text import decode
from cartnet.replication.storage.owner import StartError
from cartnet.web.pages.colour_fallbacks import add_colour_fallbacks
from cartnet.web.pages.theme_markup import SlotParser, check_styles

THEME_BYTES_MAX: Final = 32 * 1024**2
"""The largest total size of a theme's files, which are kept in memory."""

_SLOTS: Final = ("head.html", "header.html", "footer.html", "product.html")
_SOURCES: Final = ("theme.css", *_SLOTS)
_MEDIA: Final = re.compile(
    r"static/.+\.(?i:avif|gif|ico|jpe?g|png|svg|webp|[ot]tf|woff2?)"
)
_CODE: Final = re.compile(r"(?i).+\.(css|html?|m?js)(\.txt|\.rtf)?")
_SVG_SCRIPT: Final = re.compile(
    rb"""<(\w+:)?script | (?<=\s)on[a-z]+(?=\s*=\s*["']) | (?<=["'])javascript:""",
    re.VERBOSE,
)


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

    @property
    def has_icon(self) -> bool:
        return bool(re.search(r'(?i) rel="(\w+ )?icon[ "]', self.slots.get("head", "")))


def load_theme(folder: Path) -> Theme:
    """Read and check a theme. Unrelated files, such as a font's licence, are ignored.

    :raises StartError: if the theme is broken.
    """
    with _errors_in(folder):
        found = _read_files(folder)
    files = {name: body for name, body in found.items() if name not in _SLOTS}
    if "theme.css" in files:
        files["theme.css"] = add_colour_fallbacks(files["theme.css"])
    digest = sha256()
    for name, body in files.items():
        digest.update(sha256(os.fsencode(name)).digest() + sha256(body).digest())
    theme = Theme(digest.hexdigest()[:16], files, {})
    for name, body in found.items():
        with _errors_in(folder / name):
            if name == "theme.css":
                check_styles(body.decode(), files)
            elif name in _SLOTS:
                slot = name.removesuffix(".html")
                parser = SlotParser(slot, files, f"/static/{theme.version}/")
                theme.slots[slot] = parser.rewrite(body.decode())
            elif name.lower().endswith(".svg") and (script := _SVG_SCRIPT.search(body)):
                raise ValueError(
                    "A theme cannot have scripts. Remove the one at"
                    f" {script[0].decode()!r}."
                )
    return theme


@contextmanager
def _errors_in(path: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise StartError(
            f"[console] theme: {error.filename} cannot be read ({error.strerror})."
            " Check its path and its permissions."
        ) from None
    except ValueError as error:
        raise StartError(f"[console] theme: {path}: {error}") from None


def _read_files(folder: Path) -> dict[str, bytes]:
    found = {}
    size = 0
    for name in _list_files(folder):
        with _errors_in(path := folder / name):
            if name in _SOURCES or _MEDIA.fullmatch(name):
                size += path.stat().st_size
                if size > THEME_BYTES_MAX:
                    limit = THEME_BYTES_MAX // 1024**2
                    raise ValueError(
                        f"The theme exceeds {limit} MiB. Use smaller files."
                    )
                if not path.resolve().is_relative_to(folder.resolve()):
                    raise ValueError("This links out of the theme. Use a copy instead.")
                is_text = name in _SOURCES or path.suffix.lower() == ".svg"
                body = path.read_bytes()
                found[name] = _to_utf8(body) if is_text else body
            elif code := _CODE.fullmatch(name):
                kind = code[1].lower()
                if kind.endswith("js"):
                    raise ValueError("A theme has no scripts. Remove this file.")
                names = " or ".join(each for each in _SOURCES if kind in each)
                raise ValueError(
                    f"This file would not be used. Rename it to {names} in the"
                    " theme's top folder, or remove it."
                )
    if found.keys().isdisjoint(_SOURCES):
        raise ValueError("There is no theme here. Name the folder that has theme.css.")
    return found


def _list_files(folder: Path, prefix: str = "") -> Iterator[str]:
    """Yield the relative paths of the visible files in a theme and its ``static/``."""
    for path in sorted(folder.iterdir()):
        if path.name.startswith("."):
            continue
        if path.is_dir() and (prefix or path.name == "static"):
            yield from _list_files(path, f"{prefix}{path.name}/")
        else:
            yield prefix + path.name


def _to_utf8(content: bytes) -> bytes:
    text = decode(content)
    if "\0" in text or text.startswith("{\\rtf"):
        raise ValueError("The file's format is unknown. Save it as plain UTF-8 text.")
    return re.sub(r"\r\n?", "\n", text).encode()
