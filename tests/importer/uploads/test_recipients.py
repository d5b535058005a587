"""The comparison of a label's recipient with an order's."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.base.contact import Contact
from cartnet.importer.uploads.recipients import Recipient
from cartnet.shop.orders.results import Order

ANN = Recipient("Ann-Marie Müller", "02134", "1 Elm St", ("Acme Tools Inc.",))


@pytest.mark.parametrize(
    ("name", "postcode", "expected"),
    [
        ("", "", "same"),
        ("MUELLER, ANN MARIE", "2134", "same"),
        ("Mrs A. Muller", "02134-1208", "same"),
        ("ACME TOOLS", "", "same"),
        ("Анна Мюллер", "02134", "same"),
        ("#1165", "", "same"),
        ("Ann Müller", "85701", "unsure"),
        ("Reception", "02134", "unsure"),
        ("", "02135", "unsure"),
        ("Zed Marsh", "02135", "other"),
        ("Ann Marsh", "85701", "other"),
        ("Zed Marsh", "", "other"),
        ("", "85701", "other"),
    ],
)
def test_comparison(name, postcode, expected):
    assert ANN.compare(name, postcode) == expected


@given(st.text(), st.text())
def test_label_with_the_orders_own_details_is_the_same(name, postcode):
    assert Recipient(name, postcode, "", ("Acme",)).compare(name, postcode) == "same"


def test_order_without_a_structured_address():
    def recipient(contact):
        return Recipient.of(Order("x-1", "placed", (), 1, 0, contact=contact))

    gift = recipient(Contact(name="Ann Low", address="Bo Hill\nRue 1\n1201 Genève"))
    assert gift.compare("Bo Hill", "1201") == "same"
    assert gift.compare("Zed Marsh", "85701") == "other"
    assert recipient(None).compare("Zed Marsh", "85701") == "same"
    assert not recipient(None).can_share_parcel(recipient(None))


def test_parcel_is_shared_by_one_person_or_one_door():
    assert ANN.can_share_parcel(ANN._replace(street="1 Elm Street"))
    assert ANN.can_share_parcel(ANN._replace(name="Bo Müller"))
    assert not ANN.can_share_parcel(ANN._replace(postcode="85701"))
    assert not ANN.can_share_parcel(ANN._replace(name="Bo Müller", street="2 Elm St"))
