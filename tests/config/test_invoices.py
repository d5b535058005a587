"""The ``[invoices]`` section."""

from cartnet.config.configuration import parse
from cartnet.config.printer import to_ini


def test_fonts_are_listed_by_line_and_a_missing_one_is_reported(tmp_path):
    present, missing = tmp_path / "Noto Sans, JP.otf", tmp_path / "missing.ttf"
    present.touch()
    text = f"[invoices]\nfonts = {present}\n    {missing}\n"

    configuration = parse(text, "cartnet.ini")

    assert configuration.fonts == (present, missing)
    assert text in to_ini(configuration)
    (warning,) = configuration.warnings
    assert str(missing) in warning
