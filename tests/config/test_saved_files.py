"""Tests of encodings, line endings and common typing mistakes in ``cartnet.ini``."""

import codecs
from pathlib import Path

import pytest

from cartnet.base.resources import resource
from cartnet.config.configuration import load, parse
from cartnet.config.printer import to_ini
from cartnet.config.sections import ConfigurationError
from tests.config.samples import GROUPS

SHOP = f"# Café\n{GROUPS}[shop]\nname = Café\naddress = Hauptgasse 1\n  8001 Zürich\n"


@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r", "\r\r\n"])
@pytest.mark.parametrize(
    ("mark", "encoding"),
    [
        (b"", "utf-8"),
        (codecs.BOM_UTF8, "utf-8"),
        (codecs.BOM_UTF16_LE, "utf-16-le"),
        (codecs.BOM_UTF16_BE, "utf-16-be"),
    ],
)
def test_encodings_and_line_ends(
    tmp_path: Path, mark: bytes, encoding: str, line_end: str
) -> None:
    path = tmp_path / "cartnet.ini"
    path.write_bytes(mark + SHOP.replace("\n", line_end).encode(encoding))

    assert load(path) == parse(SHOP, str(path))


def test_line_appended_to_a_file_with_cr_line_ends() -> None:
    shop = parse(SHOP.replace("\n", "\r") + "currency = CHF\n", "x.ini").shop

    assert (shop.name, shop.currency) == ("Café", "CHF")


def test_stray_cr_does_not_end_a_comment() -> None:
    """The text after the CR is part of the comment."""
    assert parse(f"{SHOP}# was:\rcurrency = CHF\n", "x.ini").shop.currency is None


@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_legacy_encoding_names_the_line(tmp_path: Path, line_end: str) -> None:
    path = tmp_path / "cartnet.ini"
    path.write_bytes(line_end.join(["[shop]", "", "name = Café"]).encode("cp1252"))

    with pytest.raises(ConfigurationError, match=r"line 3: .* save the file as UTF-8"):
        load(path)


@pytest.mark.parametrize(
    "name",
    [
        "Café\N{NO-BREAK SPACE}Müller",
        "Thé\N{NARROW NO-BREAK SPACE}!",
        "山田\N{IDEOGRAPHIC SPACE}商店",
        "Bikes \N{MAN}\N{ZERO WIDTH JOINER}\N{WRENCH}",
        "کتاب\N{ZERO WIDTH NON-JOINER}فروشی",
        "Tee\N{SOFT HYPHEN}laden\N{RIGHT-TO-LEFT MARK}",
        "Newer than Python \U0001fae9",
    ],
)
def test_names_keep_their_typography(name: str) -> None:
    text = f"{GROUPS}[shop]\nname = {name}\naddress = {name}\n  {name}\n"
    configuration = parse(text, "x.ini")

    assert configuration.shop.name == name
    assert configuration.shop.address == f"{name}\n{name}"
    assert parse(to_ini(configuration), "x.ini") == configuration


@pytest.mark.parametrize("key", ["name", "address"])
@pytest.mark.parametrize("code", ["001B", "000D", "0085", "2028", "202E"])
def test_control_characters_are_named(key: str, code: str) -> None:
    with pytest.raises(ConfigurationError, match=rf"not U\+{code}$"):
        parse(f"{GROUPS}[shop]\n{key} = a{chr(int(code, 16))}b\n", "x.ini")


@pytest.mark.parametrize(
    ("value", "warning"),
    [
        ("Shop  # comment", "the # and the text after it are part of the value"),
        ("Shop #comment", "the # and the text after it are part of the value"),
        ("Shop ; comment", "the ; and the text after it are part of the value"),
        ('"My shop"', "the quotation marks are part of the value"),
    ],
)
def test_likely_mistakes_keep_their_meaning(value: str, warning: str) -> None:
    configuration = parse(f"{GROUPS}[shop]\nname = {value}\n", "x.ini")

    assert configuration.shop.name == value
    (line,) = configuration.warnings
    assert line.startswith(f"x.ini: [shop] name: {warning}")


@pytest.mark.parametrize("value", ["Shop #1", "C# books", "Tea; cake", '"A" and "B"'])
def test_ordinary_values_get_no_warning(value: str) -> None:
    assert parse(f"{GROUPS}[shop]\nname = {value}\n", "x.ini").warnings == ()


def test_demo_gets_no_warning() -> None:
    assert load(resource("cartnet.ini")).warnings == ()


def test_indented_key() -> None:
    (line,) = parse(f"{SHOP}  currency = CHF\n", "x.ini").warnings

    assert "[shop] address: the line with currency is indented" in line


def test_warning_hides_a_secret() -> None:
    (line,) = parse(f"{GROUPS}[cluster]\nsecret = hush # hush\n", "x.ini").warnings

    assert "[cluster] secret" in line
    assert "hush" not in line


def test_error_explains_a_comment() -> None:
    with pytest.raises(ConfigurationError, match="comment on a line of its own"):
        parse(f"{SHOP}shipping = 590  # cents\n", "x.ini")


def test_upper_case_key_gets_a_hint_and_hides_its_secret() -> None:
    with pytest.raises(ConfigurationError, match=r"not shown.*did you mean secret"):
        parse(f"{GROUPS}[cluster]\nSECRET = hush\n", "x.ini")


@pytest.mark.parametrize("credentials", ["hush", "shop:hush"])
def test_webhook_credentials_are_not_shown(credentials: str) -> None:
    webhook = f"url = https://{credentials}@books.example/\nsecret = {'A' * 44}\n"

    shown = to_ini(parse(f"{GROUPS}[webhook:books]\n{webhook}", "x.ini"))

    assert "(set)@books.example/" in shown
    assert "hush" not in shown


def test_webhook_secret_with_an_accent_is_a_configuration_error():
    webhook = "[webhook:books]\nurl = https://books.example/\nsecret = sécret\n"
    with pytest.raises(ConfigurationError, match="random bytes in Base64"):
        parse(GROUPS + webhook, "x.ini")
