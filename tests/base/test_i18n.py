"""Translations, the owner's own catalogues, and the formats of each locale."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from jinja2 import Environment
from twisted.internet.defer import Deferred

from cartnet.base.currencies import Currency
from cartnet.base.i18n import (
    _,
    format_money,
    format_number,
    install_in_templates,
    ngettext,
    pgettext,
    use_language,
)
from cartnet.base.translations import install_translations, translated_languages


@pytest.fixture(autouse=True)
def _uninstall() -> Iterator[None]:
    yield
    install_translations(None)


def install(folder: Path, **files: str) -> list[str]:
    for name, text in files.items():
        (folder / f"{name}.po").write_text(text, "utf-8")
    return install_translations(folder)


def entry(english: str, translation: str) -> str:
    return f'msgid "{english}"\nmsgstr "{translation}"\n\n'


def plural_rule(rule: str, forms: object = 2) -> str:
    return entry("", f"Plural-Forms: nplurals={forms}; plural={rule};\\n")


def days(*forms: str) -> str:
    english = 'msgid "%(count)s day"\nmsgid_plural "%(count)s days"\n'
    return english + "".join(f'msgstr[{n}] "{form}"\n' for n, form in enumerate(forms))


def test_one_file_adds_a_language(tmp_path: Path) -> None:
    verb = 'msgctxt "verb"\n' + entry("Order", "Zamów")
    fuzzy = "#, fuzzy\n" + entry("Cart", "Wózek")

    assert install(tmp_path, pl=verb + fuzzy + days("dzień", "kilka", "wiele")) == []

    assert "pl" in translated_languages()
    with use_language("pl-PL"):
        forms = [ngettext("%(count)s day", "%(count)s days", n) for n in (1, 22, 12)]
        assert forms == ["dzień", "kilka", "wiele"]
        assert (pgettext("verb", "Order"), _("Order")) == ("Zamów", "Order")
        assert _("Cart") == "Cart"


def test_own_and_regional_files_override_single_texts(tmp_path: Path) -> None:
    install(tmp_path, de=entry("Cart", "Korb"), de_CH=entry("Cart", "Chörbli"))

    for tag, cart in {"de-AT": "Korb", "de-CH": "Chörbli"}.items():
        with use_language(tag):
            assert (_("Cart"), _("Sold out")) == (cart, "Ausverkauft")


def test_each_file_keeps_its_plural_rule(tmp_path: Path) -> None:
    install(tmp_path, de=plural_rule("n == 1 ? 0 : n == 2 ? 1 : 2", 3) + days(*"abc"))

    with use_language("de"):
        assert ngettext("%(count)s day", "%(count)s days", 5) == "c"
        assert "Tage" in ngettext("%(count)s day left", "%(count)s days left", 5)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        (days("a", "b"), "line 1, is ignored: fill in all 3 plural forms"),
        (days(*"abcd"), "line 1 has more plural forms than"),
        (plural_rule("EXPRESSION", "INTEGER"), "fill in the Plural-Forms header"),
    ],
)
def test_wrong_plural_forms_are_reported(
    tmp_path: Path, text: str, problem: str
) -> None:
    [warning] = install(tmp_path, pl=text)

    assert problem in warning


@pytest.mark.parametrize(
    ("encoding", "declared", "is_read"),
    [
        ("utf-8-sig", "UTF-8", True),
        ("utf-8", "ASCII", True),  # The header of msginit in the C locale.
        ("latin-1", "ISO-8859-1", False),
        ("latin-1", "UTF-8", False),
        ("utf-16", "UTF-8", False),
    ],
)
def test_encodings(tmp_path: Path, encoding: str, declared: str, is_read: bool) -> None:
    header = entry("", f"Content-Type: text/plain; charset={declared}\\n")
    text = "# Nicolò\n" + header + entry("City", "Città")
    (tmp_path / "it.po").write_text(text, encoding, newline="\r\n")

    problems = install_translations(tmp_path)

    with use_language("it"):
        assert _("City") == ("Città" if is_read else "City")
    assert is_read or "save the file as UTF-8" in problems[0]


def test_percent_sign_is_doubled_in_every_text(tmp_path: Path) -> None:
    install(tmp_path, it=entry("All", "100 %%") + entry("%(n)s off", "-%(n)s %%"))
    templates = Environment(autoescape=True)
    install_in_templates(templates)
    template = templates.from_string('{{ _("All") }}, {{ _("%(n)s off", n=5) }}')

    with use_language("it"):
        assert (_("All"), _("%(n)s off") % {"n": 5}) == ("100 %", "-5 %")
        assert template.render() == "100 %, -5 %"


def test_file_name_may_use_any_case(tmp_path: Path) -> None:
    assert install(tmp_path, pt_br=entry("Cart", "Carrinho")) == []

    assert "pt-BR" in translated_languages()
    with use_language("pt-BR"):
        assert _("Cart") == "Carrinho"


@pytest.mark.parametrize(
    ("translation", "problem"),
    [
        ("Ciao", "lacks %(name)s"),
        ("Ciao %(name)s %(nome)s", "has no %(nome)s"),
        ("Ciao %(name)d", "write a placeholder as"),
        ("Ciao %(name)s, 100 %", "a percent sign as %%"),
    ],
)
def test_wrong_placeholders_fall_back(
    tmp_path: Path, translation: str, problem: str
) -> None:
    text = entry("Cart", "Carrello") + entry("Hi %(name)s", translation)

    [warning] = install(tmp_path, it=text)

    assert "it.po, line 4" in warning
    assert problem in warning
    with use_language("it"):
        assert (_("Cart"), _("Hi %(name)s")) == ("Carrello", "Hi %(name)s")


@pytest.mark.parametrize(
    ("name", "start"),
    [
        ("it", "nonsense\n"),
        ("it", plural_rule("alert(1)")),
        ("it", plural_rule("n")),
        ("it", plural_rule("1/n")),
        ("italian", ""),
    ],
)
def test_broken_file_is_ignored(tmp_path: Path, name: str, start: str) -> None:
    [warning] = install(tmp_path, **{name: start + entry("Cart", "Carrello")})

    assert f"{name}.po is ignored" in warning
    assert name not in translated_languages()


def test_language_stays_with_its_coroutine() -> None:
    """A request that is waiting neither loses its language nor passes it on."""
    resumed: Deferred[None] = Deferred()
    texts = []

    async def serve() -> None:
        with use_language("de"):
            await resumed
            texts.append(_("Cart"))

    Deferred.fromCoroutine(serve())
    texts.append(_("Cart"))
    resumed.callback(None)

    assert texts == ["Cart", "Warenkorb"]


@pytest.mark.parametrize(
    ("tag", "currency", "expected"),
    [
        ("en", Currency("EUR", 2), "€1,234.50"),
        ("en", Currency("CHF", 2), "CHF\u00a01,234.50"),
        ("en", Currency("JPY", 2), "¥1,234.50"),
        ("de", Currency("EUR", 0), "123.450\u00a0€"),
        ("fr", Currency(None, 3), "123,450"),
    ],
)
def test_money_has_the_shops_decimals(
    tag: str, currency: Currency, expected: str
) -> None:
    with use_language(tag):
        assert format_money(123_450, currency) == expected


def test_swiss_separators() -> None:
    """Swiss French uses a decimal comma in numbers, but a decimal point in prices."""
    with use_language("fr-CH"):
        texts = [format_money(123_456_750, Currency("CHF", 2)), format_number("8.1")]

    # The character between the groups depends on the version of Babel.
    assert re.fullmatch(r"1\D234\D567\.50\sCHF 8,1", " ".join(texts))
