"""The tracking numbers in apps' notes."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.shop.api.field_types import Note, SingleLine, is_valid
from cartnet.web.woocommerce.note_parcels import find_mentions
from cartnet.web.woocommerce.notes import plain_text

OWN, OTHER = "00340434161094015902", "RR123456785DE"
PARCELS = (
    f"dhl Paket label with tracking number {OWN} has been created",
    f"Despatched via Post 48.<br>Your tracking number is {OWN}. Returns are free.",
    f"Void Tee x 1, Return Ticket x 2 shipped via DHL with tracking number {OWN}.",
    f"Here is your tracking number. {OWN}",
    f"Tracking number {OWN} (return label enclosed)",
    f"Tracking number {OWN}, return tracking number {OTHER}",
    f"Tracking number {OWN} Return tracking number {OTHER}",
    f"Return tracking number {OTHER}. Tracking number {OWN}",
    f"Tracking number {OTHER} was voided, new tracking number {OWN}",
    f"Tracking number {OTHER}. Label voided. Tracking number {OWN}",
    f"The first label was voided. New tracking number: {OWN}",
    f"One mug is refunded. The rest was shipped with tracking number {OWN}",
    f"The tracking number for order 20260105 is {OWN}",
    f"The tracking number for your order is {OWN}",
    f"Tracking number added to order: {OWN}",
    f"Tracking number sent to the customer: {OWN}",
    f"The tracking number for order: 111-2026010-5000001 is {OWN}",
    f"Ticket 12345678: the tracking number is {OWN} 1 kg",
)
NO_PARCELS = (
    f"Return label created with tracking number {OWN}",
    f"New return label for the new shoes. Sent by mail, tracking number {OWN}",
    f"Tracking number {OWN} (return)",
    f"Tracking number of the return: {OWN}",
    f"RMA 17 shipped via DHL with tracking number {OWN}",
    f"Label voided. Tracking number: {OWN}",
    f"Label with tracking number {OWN} has been refunded",
    f"Tracking number {OWN} was cancelled",
    f"Tracking number {OWN}. The label has been voided.",
    f"Tracking number: {OWN}, VOID",
    "She asks for the tracking number, see ticket #48211937",
    "Tracking number requested (case no. 2026-48211937)",
    "Tracking number requested for order: 20260105",
    "Your ticket tracking number is 48211937",
    "No tracking number yet. Reference 48211937",
    "For the tracking number, call us on 030 1234 5678",
    "Tracking number expected 05.01.2026",
)
GROUPED = (
    "9400 1000 0000 0000 0000 06",
    "0034 0434 1610 9401 5902",
    "1Z 999 AA1 01 2345 6784",
    "1Z ABC DEF 01 2345 6784",
    "RR 123 456 785 DE",
    "RR 1234 5678 5GB",
    "7712 3456 7890",
    "JD 0146 0000 3828",
)


def tracking_numbers(text):
    return [n for each in find_mentions(text) if each.is_parcel for n in each.numbers]


@pytest.mark.parametrize(
    ("note", "numbers"),
    [
        ("Sent on 20260105 with tracking number 1Z999AA101.", ["1Z999AA101"]),
        ('Tracking&nbsp;Number:<a href="/t/11111111">22222222</a><br>By', ["22222222"]),
        ("tracking number (International): 99.00.123456.1", ["99.00.123456.1"]),
        (
            "tracking number AB-123456, tracking number 12345678",
            ["AB-123456", "12345678"],
        ),
        ("The tracking number follows on 2026-01-05: https://a.test/12345678", []),
        (f"tracking number 1234567 {'1' * 36}", []),
        ("Invoice 12345678", []),
        ("Tracking number (Post 48) 48 123456789", ["123456789"]),
        ("tracking number 1Z999AA101 SHIPPED X", ["1Z999AA101"]),
        (
            "Tracking numbers: 11111111 and 22222222, 333333333",
            ["11111111", "22222222"],
        ),
        ("Tracking number 11111111, order 22222222", ["11111111"]),
        ("&#" + "1" * 5000, []),
        *[(note, ["00340434161094015902"]) for note in PARCELS],
        *[(note, []) for note in NO_PARCELS],
        *[
            (f"Tracking number: {number}{rest}", [number.replace(" ", "")])
            for number in GROUPED
            for rest in ("", ". 12 mugs", " 2 parcels", " 05/01/2026", " ON ITS WAY")
        ],
    ],
    ids=lambda value: str(value)[:60],
)
def test_tracking_numbers(note, numbers):
    assert tracking_numbers(plain_text(note)) == numbers


@given(
    st.lists(
        st.text()
        | st.sampled_from(["tracking number", "<a", ">", "&#", " 12345", ". "])
    )
)
def test_any_note_gives_valid_arguments(parts):
    text = plain_text("".join(parts))
    assert not text or is_valid(text[:500], Note)
    assert all(is_valid(number, SingleLine) for number in tracking_numbers(text))
