"""``cartnet translations``: creates, updates and checks ``.po`` files."""

import io
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from babel import Locale, UnknownLocaleError
from babel.messages.catalog import Catalog
from babel.messages.extract import extract_from_file
from babel.messages.pofile import write_po

from cartnet.base.resources import resource
from cartnet.base.translations import read_catalogue, read_po_file
from cartnet.ops.errors import ToolError

_OPTIONS: Final = {"parse_template_string": True, "silent": "false"}
_TRANSLATES: Final = re.compile(rb"i18n import|\bN_\(")
_UNFILLED_HEADER: Final = re.compile(
    rb'^"[\w-]+: .*(EMAIL@ADDRESS|LL@li.org|YEAR-MO-DA|VERSION).*\n', re.MULTILINE
)


def source_messages() -> Catalog:
    """Extract every text that is marked for translation."""
    template = Catalog()
    for method, path in _sources():
        for line, text, _, context in extract_from_file(method, path, options=_OPTIONS):
            template.add(text, locations=[(path.name, line)], context=context)
    return template


def _sources() -> Iterator[tuple[str, Path]]:
    package, web = Path(__file__).resolve().parents[1], resource("web_console")
    for path in sorted(package.rglob("*.py")):
        if path.name == "i18n.py" or _TRANSLATES.search(path.read_bytes()):
            yield "python", path
    for path in sorted({*package.rglob("*.html"), *web.rglob("*.html")}):
        yield "jinja2.ext:babel_extract", path
    for path in sorted(web.rglob("*.js")):
        if b"gettext(" in path.read_bytes():
            yield "javascript", path


def update(paths: Sequence[Path]) -> tuple[list[str], list[str]]:
    """Update each ``.po`` file with the texts that the shop currently uses.

    Return a summary of each file, and the problems that were found.
    """
    catalogues = {path: _read(path) for path in paths}
    template = source_messages()
    summaries: list[str] = []
    problems: list[str] = []
    for path, catalogue in catalogues.items():
        template.creation_date = catalogue.creation_date  # Avoids a needless change.
        catalogue.update(template, no_fuzzy_matching=True)
        content = io.BytesIO()
        write_po(
            content, catalogue, width=0, ignore_obsolete=True, include_lineno=False
        )
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(
                _UNFILLED_HEADER.sub(b"", content.getvalue()).rstrip() + b"\n"
            )
        except OSError as error:
            raise ToolError(f"cannot write {path}: {error.strerror}") from None
        usable = read_catalogue.__wrapped__(path)
        summaries.append(
            f"{path}: {len(usable.messages)} of {len(template)} texts are translated"
        )
        problems += usable.problems
    return summaries, problems


def _read(path: Path) -> Catalog:
    try:
        locale = Locale.parse(path.name.removesuffix(".po").replace("_", "-"), sep="-")
    except ValueError, UnknownLocaleError:
        locale = None
    if locale is None or path.suffix != ".po":
        raise ToolError(
            f"{path}: name the file after a language, such as it.po or pt-BR.po"
        )
    if not path.exists():
        comment = f"# The texts of a cartnet shop in {locale.english_name}."
        return Catalog(locale, header_comment=comment, project="cartnet", fuzzy=False)
    try:
        return read_po_file(path, locale)
    except Exception as error:  # Babel raises many types for a malformed file.
        raise ToolError(f"cannot read {path}: {error}") from None
