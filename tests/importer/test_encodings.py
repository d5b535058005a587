"""A file that is not Unicode has the shop's code page, unless another is chosen."""

import io

import pytest

from cartnet.importer.fields.context import ImportOptions
from cartnet.importer.rows.code_pages import code_page_of
from cartnet.importer.rows.encodings import (
    COMMON_ENCODING_NAMES,
    choose_encoding,
    parse_encoding,
)
from cartnet.importer.rows.errors import UnreadableFile
from tests.importer.files import items, parse

pytestmark = pytest.mark.standard


def price_list(names, encoding):
    rows = (f"{n};{name};5,00\n" for n, name in enumerate(names.split(", ")))
    return f"id;name;price\n{''.join(rows)}".encode(encoding)


def read_names(data, encoding=None):
    options = ImportOptions(encoding=encoding and parse_encoding(encoding))
    return ", ".join(item.name for item in items(data, options))


@pytest.mark.parametrize(
    ("country", "language", "encoding", "names"),
    [
        ("CZ", "en", "cp1250", "Pánské tričko, Dětská čepice"),
        ("PL", "en", "cp1250", "Stół"),
        (None, "hu", "cp1250", "Fűszer, Törölköző"),
        ("LT", "en", "cp1257", "Žvakė, Arbatinė"),
        ("UA", "en", "cp1251", "Свічка біла"),
        ("GR", "en", "cp1253", "Καλώδιο 5 μ"),
        ("TR", "en", "cp1254", "Çay bardağı, şık"),
        ("JP", "en", "cp932", "マグカップ、青い"),
        (None, "zh-TW", "big5", "藍色馬克杯"),
        ("GB", "pl", "cp1252", "Butter ½ lb, Pâté £5"),
        (None, None, "cp1252", "Smørrebrød"),
    ],
)
def test_the_shops_region_decides(country, language, encoding, names):
    options = ImportOptions(code_page=code_page_of(country, language))
    found = items(price_list(names, encoding), options)
    assert ", ".join(item.name for item in found) == names


def test_a_long_file_may_be_cut_inside_a_character():
    for padding in "", "x", "xx":
        data = f"{padding}{'€' * 500_000}".encode()
        assert choose_encoding(io.BytesIO(data), None) == ("utf-8", None)


@pytest.mark.parametrize(
    "names",
    [
        "Becher Größe M, Tür 20 cm³, Löffel",
        "Crème brûlée, Théière à fleurs",
        "Jamón ibérico, Piña, Azúcar",
        "Categorías, Lámpara",
        "Backform Ø 26 cm, Rosé 2024",
        "Butter ½ lb, Pâté",
    ],
)
def test_western_text_is_read_with_a_warning(names):
    data = price_list(names, "cp1252")
    (notice,) = parse(data).notices
    assert (read_names(data), notice.warning) == (names, True)
    assert "read as Windows-1252" in notice.text


@pytest.mark.parametrize(
    ("encoding", "names", "telling"),
    [
        ("cp1254", "Çay bardağı, şık", "bardağı"),
        ("cp1250", f"{'Lange Namen ' * 6}Dětská čepice", "Dětská"),
        ("cp850", "Mágico", "Mágico"),  # Its á is a no-break space on Windows.
        ("mac-cyrillic", "Свеча белая", "Свеча"),
    ],
)
def test_another_regions_file_is_shown_and_a_choice_corrects_it(
    encoding, names, telling
):
    data = price_list(names, encoding)
    guess, doubt = choose_encoding(io.BytesIO(data), None)
    as_guessed = telling.encode(encoding).decode(guess).replace("\xa0", " ")
    assert as_guessed in doubt.text

    (notice,) = parse(data, ImportOptions(encoding=encoding)).notices

    assert telling in read_names(data, encoding)
    assert telling in notice.text
    assert (notice.warning, notice.options) == (False, {})


def test_chosen_code_page_for_unicode_gets_a_warning():
    parsed = parse(price_list("Käse", "utf-8"), ImportOptions(encoding="cp1252"))
    assert [each.options for each in parsed.notices] == [{"encoding": "UTF-8"}]


@pytest.mark.parametrize("name", COMMON_ENCODING_NAMES)
def test_offered_encodings_can_be_chosen(name):
    codec = parse_encoding(name)
    parsed = parse(price_list("Mug", codec), ImportOptions(encoding=codec))
    assert (parsed.sheet.encoding, parsed.item_count) == (name, 1)


def test_warning_quotes_five_words_with_different_letters():
    data = price_list("Käse, Säge, Öl, Tür, Maß, Café, Crème, 5\xa0€", "cp1252")
    _, doubt = choose_encoding(io.BytesIO(data), "cp1252")
    assert doubt.sample.words == ("Käse", "Öl", "Tür", "Maß", "Café")


@pytest.mark.parametrize(
    "encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"]
)
@pytest.mark.parametrize("names", ["Mug", "Käse, Свеча белая"])
def test_unicode_needs_no_warning(encoding, names):
    data = price_list(names, encoding)
    for chosen in (None, parse_encoding(encoding), encoding[:6].rstrip("-")):
        assert parse(data, ImportOptions(encoding=chosen)).notices == []
        assert read_names(data, chosen) == names


@pytest.mark.parametrize("end", [bytes(500), b"\1\2"], ids=["padding", "controls"])
def test_file_that_looks_binary_is_read_as_utf_8_or_as_chosen(end):
    assert read_names(price_list("Käse", "utf-8") + end) == "Käse"
    legacy = price_list("Käse", "cp850") + end
    with pytest.raises(UnreadableFile, match="encoding: choose another"):
        read_names(legacy)
    assert read_names(legacy, "cp850") == "Käse"


@pytest.mark.parametrize(
    "data",
    [
        price_list("Käse", "utf-8") + b"9;Mug \x96;5,00\n",
        price_list('<meta charset="windows-1252">, Свеча белая', "cp1251"),
        price_list("Mug, " * 30_000 + "Käse", "cp1252"),
    ],
    ids=["stray byte", "misleading tag", "late letter"],
)
def test_odd_file_is_not_read_silently(data):
    encoding, doubt = choose_encoding(io.BytesIO(data), None)
    assert doubt.sample.name in COMMON_ENCODING_NAMES
    assert doubt.sample.words[0] in data.decode(encoding)


def test_feed_that_declares_iso_8859_1_may_have_a_euro_sign():
    feed = '<?xml version="1.0" encoding="ISO-8859-1"?><rss>£5 or 6€</rss>'
    _, doubt = choose_encoding(io.BytesIO(feed.encode("cp1252")), None)
    assert (doubt.sample.name, doubt.sample.words) == ("Windows-1252", ("£5", "6€"))


@pytest.mark.parametrize(
    ("declared", "name"),
    [
        ("ISO-8859-5", "Свеча белая"),
        ("ISO-8859-9", "Çay bardağı"),
        ("ISO-8859-13", "Žvakė"),
        ("KOI8-U", "Свічка"),
        ("EUC-KR", "수건"),
        ("Shift_JIS", "タオル~"),
        ("windows-1252", "Mug £5"),
    ],
)
def test_feed_is_read_in_the_encoding_that_it_declares(declared, name):
    feed = (
        f'\n<?xml version="1.0" encoding="{declared}"?><rss><item><id>1</id>'
        f"<title>{name}</title><price>5.00</price></item></rss>"
    )
    assert read_names(feed.encode(declared)) == name


@pytest.mark.parametrize("declared", ["UTF-8", "no-such-encoding"])
def test_feed_with_a_false_declaration_is_guessed(declared):
    feed = f'<?xml version="1.0" encoding="{declared}"?><rss>Größe für Löffel</rss>'
    _, doubt = choose_encoding(io.BytesIO(feed.encode("cp1252")), None)
    assert "Größe" in doubt.sample.words


@pytest.mark.parametrize(
    ("title", "price"),
    [
        ("Price", "£4.70"),
        ("Price", "4.70 £"),
        ("Price", '"4.70 £"'),
        ("Price (£)", "4.70"),
        ("Price[£]", "4.70"),
        ("Price (£/kg)", "4.70"),
        ("Price", "GB£4.70"),
        ("Price", "£.99"),
    ],
)
def test_pounds_are_not_imported_as_euros(title, price):
    text = f"SKU,Name,{title}\r\nA-9672,Egg cup,{price}\r\nA-0573,Jam jar,{price}\r\n"
    data = text.encode("cp1252")

    error = parse(data, currency="EUR").file_error

    assert "but the shop sells in EUR" in error.reason
    assert parse(data, currency="GBP").file_error is None


@pytest.mark.parametrize("odd", ["Silk èpil", "It´s Tivùsat"])
def test_a_few_odd_words_do_not_make_italian_a_central_european_language(odd):
    names = ", ".join([odd, *["Caffè di qualità"] * 20])
    assert read_names(price_list(names, "cp1252")) == names
