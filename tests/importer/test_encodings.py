"""A guessed encoding is right, or comes with a warning that leads to the right one."""

from __future__ import annotations

import pytest

from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.rows.encodings import (
    COMMON_ENCODING_NAMES,
    parse_encoding,
)
from tests.importer.files import items, parse


def price_list(names, encoding):
    rows = (f"{n};{name};5,00\n" for n, name in enumerate(names.split(", ")))
    return f"id;name;price\n{''.join(rows)}".encode(encoding)


def read_names(data, encoding=None):
    options = ImportOptions(encoding=encoding and parse_encoding(encoding))
    return ", ".join(item.name for item in items(data, options))


@pytest.mark.parametrize(
    ("encoding", "names"),
    [
        ("cp1250", "Pánské tričko, Dětská čepice, Červené víno, Svíčka"),
        ("cp1250", "Świeca biała, Żółty ręcznik"),
        ("iso8859-2", "Świeca biała, Pościel, Książka"),
        ("cp1250", "Fűszer, Törölköző, Kávé"),
        ("cp1250", "Čokolada, Svijeća, Đumbir"),
        ("cp1257", "Žvakė, Arbatinė, Sūris"),
        ("cp1251", "Свеча белая, Кружка большая"),
    ],
)
def test_other_code_pages_are_recognised(encoding, names):
    assert read_names(price_list(names, encoding)) == names


@pytest.mark.parametrize(
    "names",
    [
        "Becher Größe M, Tür 20 cm³, Löffel",
        "Crème brûlée, Théière à fleurs",
        "Jamón ibérico, Piña, Azúcar",
        "Categorías, Lámpara",
        "Mug £5, Café table",
    ],
)
def test_western_text_needs_no_warning(names):
    data = price_list(names, "cp1252")
    assert (read_names(data), parse(data).notices) == (names, [])


@pytest.mark.parametrize(
    ("encoding", "names"),
    [
        ("cp1250", "Ořech"),
        ("cp1252", "Smørrebrød"),
        ("cp1250", "Stół"),
        ("cp1252", "Crème"),
    ],
)
def test_ambiguous_text_offers_the_other_reading(encoding, names):
    data = price_list(names, encoding)

    (notice,) = parse(data).notices

    assert notice.warning
    assert f'"{names}"' in notice.text
    assert names in (read_names(data), read_names(data, notice.options["encoding"]))


def test_chosen_code_page_for_unicode_gets_a_warning():
    parsed = parse(price_list("Käse", "utf-8"), ImportOptions(encoding="cp1252"))
    assert [each.options for each in parsed.notices] == [{"encoding": "UTF-8"}]


@pytest.mark.parametrize("name", COMMON_ENCODING_NAMES)
def test_offered_encodings_can_be_chosen(name):
    codec = parse_encoding(name)
    parsed = parse(price_list("Mug", codec), ImportOptions(encoding=codec))
    assert (parsed.sheet.encoding, parsed.item_count) == (name, 1)


def test_warning_quotes_the_part_of_a_long_cell_that_differs():
    data = price_list(f"{'Lange Namen ' * 6}Dětská čepice", "cp1250")
    assert 'gives "Dětská", "čepice".' in parse(data).notices[0].text


@pytest.mark.parametrize("odd", ["Silk èpil", "It´s Tivùsat"])
def test_a_few_odd_words_do_not_make_italian_a_central_european_language(odd):
    names = ", ".join([odd, *["Caffè di qualità"] * 20])
    assert read_names(price_list(names, "cp1252")) == names
