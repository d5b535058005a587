"""Excel 2 to 4 files are read like other workbooks."""

import io
import random
from decimal import Decimal
from struct import pack

import pytest

from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.sheets import find_encoding_doubt, read_sheets
from cartnet.importer.rows.workbooks import IMPORT_WORKBOOK_BYTES_MAX
from cartnet.web.files.plan_runners import needs_child

pytestmark = pytest.mark.standard

POLISH = "Łyżka stołowa, żółć"
ROWS = [[b"Name", b"Price"], ["Caño €".encode("cp1252"), 8.59], [b"007"]]


def record(code, body=b""):
    return pack("<HH", code, len(body)) + body


def build(rows, version=4, code_page=None, extra=b""):
    data = record({2: 9, 3: 0x209, 4: 0x409}[version], pack("<3H", 0, 0x10, 0))
    if code_page is not None:
        data += record(0x42, pack("<H", code_page))
    data += extra
    base, place, length = (0, "<HH3x", "B") if version == 2 else (0x200, "<HH2x", "<H")
    for y, row in enumerate(rows):
        for x, value in enumerate(row):
            at = pack(place, y, x)
            if isinstance(value, bytes):
                data += record(base + 4, at + pack(length, len(value)) + value)
            else:
                data += record(base + 3, at + pack("<d", value))
    return data + record(0x0A)


def read(data, chosen=None, **options):
    sheets = read_sheets(io.BytesIO(data), chosen, **options)
    return [(sheet, [row for _, row in sheet.rows()]) for sheet in sheets]


@pytest.mark.parametrize("version", [2, 3, 4])
def test_each_version_is_read_as_a_workbook(version):
    data = build(ROWS, version)
    [(sheet, rows)] = read(data)
    assert rows == [["Name", "Price"], ["Caño €", Decimal("8.59")], ["007", ""]]
    assert sheet.encoding == sheet.encoding_doubt.sample.name == "Windows-1252"
    assert needs_child(io.BytesIO(data))


def test_excel_4_workbook_has_named_sheets():
    inner = build(ROWS[:1])
    data = record(0x409, pack("<3H", 0, 0x100, 0))
    data += record(0x8E, pack("<i", 27)) + record(0x85, b"\4Ba\xf1o")
    data += record(0x8F, pack("<i", len(inner)) + b"\4Ba\xf1o") + inner + record(0x0A)
    [(sheet, rows)] = read(data)
    assert (sheet.name, rows) == ("Baño", [["Name", "Price"]])


def test_dates_booleans_and_errors_are_not_numbers():
    extra = record(0x41E, b"\0\0\x08dd/mm/yy") + record(0x443, bytes(12))
    extra += record(0x205, pack("<3H2B", 0, 1, 0, 1, 0))
    extra += record(0x205, pack("<3H2B", 0, 2, 0, 42, 1))
    [(_, rows)] = read(build([[36526]], extra=extra))
    assert rows == [["2000-01-01", "true", ""]]


def test_hidden_rows_are_found():
    hidden = record(0x208, pack("<H4xH4xi", 1, 255, 0x20))
    [(sheet, _)] = read(build(ROWS, extra=hidden))
    assert sheet.hidden_rows() == {2}


@pytest.mark.parametrize(
    ("code_page", "chosen", "region"),
    [
        (1250, None, "cp1252"),
        (None, "cp1250", "cp1252"),
        (1252, "cp1250", "cp1252"),
        *((unusable, None, "cp1250") for unusable in (None, 0, 367, 1200)),
    ],
)
def test_encoding_is_chosen_declared_or_regional(code_page, chosen, region):
    data = build([[POLISH.encode("cp1250")]], code_page=code_page)
    [(sheet, rows)] = read(data, chosen, code_page=region)
    assert rows == [[POLISH]]
    assert sheet.encoding_doubt == find_encoding_doubt(io.BytesIO(data), chosen, region)
    assert "Łyżka" in sheet.encoding_doubt.sample.words


@pytest.mark.parametrize("chosen", ["utf-8", "utf-16"])
def test_unfit_encoding_is_refused(chosen):
    with pytest.raises(UnreadableFile, match="choose another"):
        read(build(ROWS), chosen)


def test_limits_are_explained():
    with pytest.raises(UnreadableFile, match="larger than 16 MiB"):
        read(build(ROWS).ljust(IMPORT_WORKBOOK_BYTES_MAX + 1))
    with pytest.raises(UnreadableFile, match="16384 rows"):
        read(build([[]] * 16384 + [[1]]))


@pytest.mark.parametrize("version", [2, 3, 4])
def test_truncated_file_is_refused(version):
    data = build(ROWS, version)
    for end in range(8, len(data)):
        with pytest.raises(UnreadableFile, match="export it again"):
            read(data[:end])


@pytest.mark.parametrize("version", [2, 3, 4])
def test_flipped_bytes_are_read_or_refused_with_a_next_step(version):
    rng = random.Random(version)
    refusals = []
    for _ in range(300):
        data = bytearray(build(ROWS, version, rng.choice([None, 1252])))
        for at in rng.sample(range(8, len(data)), 2):
            data[at] ^= 1 << rng.randrange(8)
        try:
            read(bytes(data))
        except UnreadableFile as error:
            refusals.append(str(error))
    assert refusals
    assert all("save" in each for each in refusals)
