"""Swapped orders are the same after a backup and a restore."""

from tests.shop.books.bookshop import ADDRESS, GERMANY
from tests.shop.swaps.crossings import DAYS, PARCEL
from tests.shop.swaps.shop import units
from tests.system.clusters import temporary_cluster
from tests.system.customers import RetryingClient

GROUPS = {"lb": 1, "s1": 1, "s2": 1, "it": 1}
PASSWORD = "of the operator"
OPERATOR = f"[operator]\npassword = {PASSWORD}\n"
ITEMS = {"mug": {}, "sofa": {"shipping_class": "Bulky", "lead_days": 10}}


def open_shop(staff):
    settings = GERMANY | {"shipping_methods": [PARCEL | DAYS]}
    staff.call("change_settings", settings | {"expected_version": 0})
    for item, details in ITEMS.items():
        fields = {"item": item, "name": item, "price": 2000, "stock": 9}
        staff.call("put_item", fields | details)


def place_and_swap(staff, email, item, to):
    """Enter an unpaid order of one unit, swap that unit, and return the order."""
    arguments = {
        "lines": [{"item": item, "quantity": 1}],
        "contact": {"email": email},
        "address": ADDRESS,
        "payment_method": "bank_transfer",
    }
    order = staff.call("create_order", arguments)["id"]
    swap = {"order": order, "swaps": [units(item, 1, to)], "note": f"For {email}"}
    return staff.call("swap_items", swap)


def ship_and_erase(staff, order):
    own = {"order": order["id"]}
    staff.call("confirm_payment", own | {"amount": order["total"], "reference": "bank"})
    staff.call("mark_order", own | {"delivery": "shipped"})
    staff.call("erase_order", own)


def read_state(staff, orders):
    fields = "status", "lines", "changes", "shipping_method", "contact", "total"
    found = [staff.call("get_order", {"order": each["id"]}) for each in orders]
    stock = [staff.call("get_item", {"item": item})["stock"] for item in ITEMS]
    return [[each.get(field) for field in fields] for each in found], stock


def test_an_unpaid_and_an_erased_order_are_restored(tmp_path):
    backup = str(tmp_path / "shop.backup")
    with temporary_cluster(tmp_path / "old", GROUPS, extra=OPERATOR) as old:
        old.start_all()
        with RetryingClient("operator", old.balancers, PASSWORD) as staff:
            staff.log_in()
            open_shop(staff)
            unpaid = place_and_swap(staff, "ada@example.org", "sofa", "mug")
            erased = place_and_swap(staff, "bea@example.org", "mug", "sofa")
            ship_and_erase(staff, erased)
            before = read_state(staff, [unpaid, erased])
        assert old.tool("backup", backup).returncode == 0
        old.stop()

    with temporary_cluster(tmp_path / "new", GROUPS, extra=OPERATOR) as new:
        assert new.tool("restore", backup).returncode == 0
        new.start_all()
        with RetryingClient("operator", new.balancers, PASSWORD) as staff:
            staff.log_in()
            assert read_state(staff, [unpaid, erased]) == before
        new.stop()
        assert new.tool("check").stdout.endswith("clean\n")
