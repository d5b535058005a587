"""Reads and checks the gettext catalogues (``.po`` files) of the shop's languages.

A file is named after its language, as in ``de.po`` or ``pt-BR.po``. The owner's files
override the built-in ones message by message. In the same way, a regional file such as
``de-CH.po`` overrides the language's general file.
"""

import gettext
import io
import re
from collections.abc import Callable, Sequence
from functools import lru_cache
from pathlib import Path
from typing import Final, NamedTuple

from babel import Locale
from babel.messages.catalog import Catalog
from babel.messages.pofile import PoFileError, read_po

from cartnet.base.resources import resource

BUILT_IN: Final = resource("web_console") / "locales"
CONTEXT_SEPARATOR: Final = "\x04"

_SCRIPT_SOURCES: Final = (".js", "contact.py")
"""Messages from source files with these name endings are translated in the browser."""

_PLACEHOLDER: Final = re.compile(r"%\(\w+\)s|%%?")
_own_files: dict[str, Path] = {}


class Translation(NamedTuple):
    """The translation of one message: a single text, or one text per plural form.

    :ivar plural_rule: the C expression that chooses a form for the count ``n``. Two
        files of one language may have different rules.
    """

    forms: tuple[str, ...]
    plural_rule: str = "0"

    def form_for(self, count: int) -> str:
        return self.forms[_compile_rule(self.plural_rule)(count)]


class Catalogue(NamedTuple):
    """Translations, which are plain text and never markup.

    :ivar messages: the translations. The key is the English singular, preceded by the
        message's context if it has one.
    :ivar problems: a sentence on each translation that was left out as unusable.
    :ivar server_only: the messages that no browser script uses, according to the source
        locations in the ``.po`` file.
    """

    messages: dict[str, Translation]
    problems: tuple[str, ...] = ()
    server_only: frozenset[str] = frozenset()


def install_translations(folder: Path | None) -> list[str]:
    """Make this process use the owner's ``.po`` files, and return their problems."""
    _own_files.clear()
    read_catalogue.cache_clear()
    catalogue_for.cache_clear()
    if folder is None:
        return []
    if not folder.is_dir():
        return [f"{folder} is not a folder"]
    problems: list[str] = []
    for path in sorted(folder.glob("*.po")):
        catalogue = read_catalogue(path)
        problems += catalogue.problems
        if catalogue.messages:
            _own_files[_tag_of(path)] = path
    return problems


def catalogue_files() -> list[Path]:
    return [*sorted(BUILT_IN.glob("*.po")), *_own_files.values()]


def translated_languages() -> list[str]:
    """Return the tags of English and of every language that has a catalogue."""
    return sorted({"en", *map(_tag_of, catalogue_files())})


def closest_translation(tag: str) -> str:
    """Return the most specific language tag that has a translation for ``tag``.

    For ``de-CH``, this is ``de-CH`` or else ``de``. It is ``""`` if there is none.
    """
    found = [each for each in translated_languages() if _is_within(tag, each)]
    return max(found, key=len, default="")


@lru_cache(32)
def catalogue_for(tag: str) -> Catalogue:
    """Return the translations for a tag such as ``de-CH``. The result may be empty."""
    paths = [p for p in catalogue_files() if _is_within(tag, _tag_of(p))]
    merged = Catalogue({})
    for path in sorted(paths, key=lambda path: len(path.stem)):
        layer = read_catalogue(path)
        merged = layer._replace(
            messages=merged.messages | layer.messages,
            server_only=merged.server_only or layer.server_only,
        )
    return merged


@lru_cache(32)
def read_catalogue(path: Path) -> Catalogue:
    """Read the usable translations of a file. A broken file has none."""
    try:
        po = read_po_file(path, Locale.parse(_tag_of(path), sep="-"))
        plural = _compile_rule(po.plural_expr)
        if any(not 0 <= plural(n) < po.num_plurals for n in range(200)):
            raise ValueError(
                "the plural rule chooses more forms than nplurals allows; correct the"
                " Plural-Forms header"
            )
    except Exception as error:  # Babel raises many types for a malformed file.
        return Catalogue({}, problems=(f"{path} is ignored: {error}",))
    messages, problems, server_only = {}, [], set()
    for message in po:
        sources, forms = _as_tuple(message.id), _as_tuple(message.string or "")
        if not message.id or message.fuzzy or not any(forms):
            continue
        if problem := _translation_problem(sources, forms):
            problems.append(f"{path}, line {message.lineno}, is ignored: {problem}")
            continue
        # No caller applies the % operator to a text without placeholders, so unescape
        # its percent signs here.
        if "%" not in "".join(sources):
            forms = tuple(form.replace("%%", "%") for form in forms)
        context = message.context + CONTEXT_SEPARATOR if message.context else ""
        key = context + sources[0]
        messages[key] = Translation(forms, po.plural_expr if len(forms) > 1 else "0")
        files = [name for name, _line in message.locations]
        if files and not any(name.endswith(_SCRIPT_SOURCES) for name in files):
            server_only.add(key)
    return Catalogue(messages, tuple(problems), frozenset(server_only))


def read_po_file(path: Path, locale: Locale) -> Catalog:
    """Parse a file, and explain the mistakes that Babel's errors leave unclear."""
    try:
        # The header's charset is ignored, because editors do not update it.
        text = path.read_bytes().decode("utf-8-sig")
    except UnicodeDecodeError:
        raise ValueError("its encoding is not UTF-8; save the file as UTF-8") from None
    # msginit leaves this placeholder for a language that it does not know.
    if "nplurals=INTEGER" in text:
        raise ValueError("fill in the Plural-Forms header, or delete that line")
    try:
        po = read_po(io.StringIO(text, newline=None), locale, abort_invalid=True)
    except PoFileError as error:
        if "num_plurals" not in str(error):
            raise
        raise ValueError(
            f"line {error.lineno + 1} has more plural forms than the"
            f" {error.catalog.num_plurals} that Plural-Forms or the language allows"
        ) from None
    po.charset = "utf-8"
    return po


@lru_cache(32)
def _compile_rule(rule: str) -> Callable[[int], int]:
    # This accepts only arithmetic on n, so the rule is also safe in a script.
    return gettext.c2py(rule)


def _translation_problem(sources: Sequence[str], forms: Sequence[str]) -> str | None:
    def placeholders(text: str) -> set[str]:
        return set(_PLACEHOLDER.findall(text)) - {"%%"}

    if not all(forms):
        return f"fill in all {len(forms)} plural forms"
    allowed = placeholders(" ".join(sources))
    # A plural form may spell out its number, as in "one item".
    required = allowed - {"%(count)s", "%(num)s"} if len(sources) > 1 else allowed
    for found in map(placeholders, forms):
        if "%" in found - allowed:
            return "write a placeholder as %(name)s, and a percent sign as %%"
        if unknown := found - allowed:
            return f"the English text has no {min(unknown)}; remove that placeholder"
        if missing := required - found:
            return f"the translation lacks {min(missing)}"
    return None


def _as_tuple(texts: str | Sequence[str]) -> tuple[str, ...]:
    return (texts,) if isinstance(texts, str) else tuple(texts)


def _is_within(tag: str, language: str) -> bool:
    return f"{tag}-".startswith(f"{language}-")


def _tag_of(path: Path) -> str:
    """Return the language tag in a file's name: ``pt-BR`` for ``pt_br.po``."""
    language, *rest = re.split("[-_]", path.stem)
    parts = [part.title() if len(part) == 4 else part.upper() for part in rest]
    return "-".join([language.lower(), *parts])
