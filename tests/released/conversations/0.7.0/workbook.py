"""``workbook.py FILE``: write a workbook with two sheets, each with a hidden row."""

import io
import sys
from zipfile import ZipFile

from tests.importer.files import workbook

TITLES = ["SKU", "Name", "Price"]
SHEETS = {
    "Bowls": [TITLES, ["b1", "Bowl", 6.5], ["b2", "Old bowl", 3.25]],
    "Plates": [TITLES, ["p1", "Plate", 8.5], ["p2", "Old plate", 4.25]],
}

if __name__ == "__main__":
    plain = ZipFile(io.BytesIO(workbook(SHEETS)))
    with ZipFile(sys.argv[1], "w") as file:
        for name in plain.namelist():
            part = plain.read(name).replace(b'<row r="3"', b'<row r="3" hidden="1"')
            file.writestr(name, part)
