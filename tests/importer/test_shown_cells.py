"""Numbers that a workbook's format turns into codes."""

import pytest

from cartnet.importer.rows.shown_cells import FormattedNumber, as_shown_code


@pytest.mark.parametrize(
    ("number", "number_format", "code"),
    [
        ("42", "00000", "00042"),
        ("123456", '"GV-"0000', "GV-123456"),
        ("1234567", r"0000\-0000", "0123-4567"),
        ("42", '"X2030-"##0"A";"minus"0', "X2030-42A"),
        ("42", '"GV"General', "GV42"),
        ("42", '"GV"#,##0', "GV42"),
        ("1234567", '"GV"#,##0', "GV1,234,567"),
        ("1234", '"GV"000,000', "GV001,234"),
        ("42", '"GV"0,000', "GV0,042"),
        ("42", "00,000", "42"),
        ("42", "# ?/?", "42"),
        ("43", "??0", "43"),
        ("7", '"GV-"0.00', "GV-7.00"),
        ("7", '"GV-"0.0#', "GV-7.0"),
        ("7", '"G.V,"00', "G.V,07"),
        ("42", "@", "42"),
        ("1234", "#,##0.00", "1234"),
        ("1234", '"1 234,00"', "1234"),
        ("1000000000000", '"12"', "1000000000000"),
        ("4.5", "000", "4.5"),
    ],
)
def test_code_has_the_letters_and_zeros_of_its_format(number, number_format, code):
    cell = FormattedNumber(number)
    cell.number_format = number_format

    assert str(as_shown_code(cell)) == code
