"""The judgment whether a text is one whole tracking number."""

import pytest

from cartnet.importer.uploads.tracking_numbers import find_fault, find_rounded


@pytest.mark.parametrize(
    "text",
    [
        "T-1",
        "AB/1",
        "9400 1118 9922 3197 4284 90",
        "1Z 999 AA1 01 2345 6784",
        "RR 123 456 785 GB",
        "99.00.132730.02019000",
        "00340434161094042000",
        "4204321512349400111899223197428490",
        "DHL Paket International 00340434161094042557",
        "https://post.example/12345678/87654321?on=1.5.2027",
    ],
)
def test_whole_number(text):
    assert find_fault(text) is None


@pytest.mark.parametrize(
    ("text", "fault"),
    [
        ("3,40434E+17", "rounded"),
        ("9.400.111.899.223.190.000.000", "rounded"),
        ("9400 1118 9922 3190 0000 00", "rounded"),
        ("", "exactly one"),
        ("000000", "exactly one"),
        ("pending", "exactly one"),
        ("94001118...", "missing"),
        ("XXXXXXXX8490", "missing"),
        ("2027-01-05", "date"),
        ("Sent 1/5/27", "date"),
        ("12.50", "amount"),
        ("RR123456785GB RR123456799GB", "several"),
        ("794612345678/794612345689", "several"),
        ("794612345678 and 794612345689", "several"),
        ("1Z 999 AA1 01 2345 6784 1Z 999 AA1 01 2345 6795", "several"),
    ],
)
def test_fault(text, fault):
    assert fault in find_fault(text)


@pytest.mark.parametrize(
    ("numbers", "count"),
    [
        (["340434161094042000", "00340434161094042557"], 1),
        (["7023210039414600", "7023210039414710", "7023210039414820"], 3),
        (["7023210039414600", "7023210039414600", "7023210039414710"], 0),
        (["990013273002019000", "990013273002019001"], 0),
        (["00340434161094000000", "794612345000", "3SABCD123456789000"], 0),
    ],
)
def test_numbers_of_one_length_are_judged_together(numbers, count):
    assert find_rounded(numbers) == set(numbers[:count])
