"""``cartnet translations``, and the completeness of the built-in languages."""

from pathlib import Path
from unittest.mock import patch

import pytest
from babel.messages.catalog import Catalog

from cartnet.base.translations import BUILT_IN
from cartnet.tools.main import main


@pytest.mark.standard
def test_built_in_languages_are_complete(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """If this fails, run ``cartnet translations web_console/locales/*.po``."""
    copies = [tmp_path / f"{language}.po" for language in ("de", "es", "fr")]
    for copy in copies:
        copy.write_bytes((BUILT_IN / copy.name).read_bytes())
    new = tmp_path / "locales" / "it.po"

    assert main(["translations", str(new), *map(str, copies)]) == 0

    first, *others = capsys.readouterr().out.splitlines()
    total = first.split()[-4]
    assert first == f"{new}: 0 of {total} texts are translated"
    assert others == [f"{p}: {total} of {total} texts are translated" for p in copies]
    for source in ("base.html", "invoice.js", "prices.py"):
        assert source in new.read_text("utf-8")


def test_header_of_latin_1_is_rewritten_as_utf_8(tmp_path: Path) -> None:
    """The update adds texts with characters that Latin-1 lacks, such as "…"."""
    path = tmp_path / "it.po"
    header = 'msgid ""\nmsgstr "Content-Type: text/plain; charset=ISO-8859-1\\n"\n'
    path.write_text(header + 'msgid "City"\nmsgstr "Città"\n', "utf-8")
    template = Catalog()
    for text in ("City", "Saving…"):
        template.add(text)

    with patch("cartnet.tools.translations.source_messages", return_value=template):
        assert main(["translations", str(path)]) == 0

    for text in ("charset=utf-8", "Città", "Saving…"):
        assert text in path.read_text("utf-8")


@pytest.mark.parametrize("name", ["it.po", "italian.po", "it.txt"])
def test_unusable_file_is_left_alone(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], name: str
) -> None:
    path = tmp_path / name
    path.write_text("nonsense\n")

    assert main(["translations", str(path)]) == 1

    assert str(path) in capsys.readouterr().err
    assert path.read_text() == "nonsense\n"
