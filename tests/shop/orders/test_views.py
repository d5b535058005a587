"""Each audience sees only its part of an order."""

import msgspec

from cartnet.base.contact import Contact
from cartnet.shop.addresses.model import PostalAddress
from cartnet.shop.orders.results import Change, Order
from cartnet.shop.orders.views import for_customer, for_payments, for_staff

PARTS = {"ann", "home", "parcel", "reason", "internal", "secret", "reference"}
PARTS |= {"noted", "office", "label", "vat", "first parcel"}
ORDER = Order(
    "s1-3",
    "cancelled",
    (),
    100,
    1,
    user="ann",
    contact=Contact(address="home"),
    tracking="parcel",
    changes=(
        Change(2, "bank", "paid", "reference"),
        Change(3, "ann", "cancelled", "reason", "internal"),
        Change(4, "pam", "noted", None, "internal"),
    ),
    billing_address=PostalAddress(name="ann", line1="office", country="DE"),
    billing_label="label",
    vat_id="vat",
    tracking_numbers=("first parcel", "parcel"),
    access_key="secret",
)


def visible(order):
    text = msgspec.json.encode(order).decode()
    return {part for part in PARTS if f'"{part}"' in text}


def test_customer_sees_no_internal_note():
    assert visible(for_customer(ORDER)) == PARTS - {"internal", "noted"}


def test_staff_see_no_access_key():
    assert visible(for_staff(ORDER)) == PARTS - {"secret"}


def test_payment_provider_sees_only_the_reference():
    assert visible(for_payments(for_staff(ORDER))) == {"reference"}


def test_customer_sees_no_login_name_of_staff():
    def authors(user, *names):
        changes = tuple(Change(2, name, "paid", None) for name in names)
        order = msgspec.structs.replace(ORDER, user=user, changes=changes)
        return [change.by for change in for_customer(order).changes]

    assert authors("ann", "pam@shop.example", "operator") == ["staff", "staff"]
    assert authors("ann", "ann", None, "stripe") == ["ann", None, "stripe"]
    assert authors("staff", "staff", "pam") == ["staff", "operator"]
