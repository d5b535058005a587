"""A withdrawal can name its order by an invoice number or a transfer reference."""

import pytest

from cartnet.config.notifications import CUSTOMERS
from cartnet.shop.withdrawals.job import WithdrawalsJob
from tests.shop.books.bookshop import Bookshop
from tests.shop.withdrawals.conftest import ADA

pytestmark = pytest.mark.standard

STRANGER = "eve@example.com"


@pytest.fixture
def shop():
    shop = Bookshop(receivers=(CUSTOMERS,))
    shop.change_settings(withdrawal=True)
    job = WithdrawalsJob(shop.job_context(), None, None)
    job.on_elected()
    yield shop
    job.on_step_down()
    shop.stop()


@pytest.mark.parametrize(
    ("prefix", "email", "contract", "number"),
    [
        ("RE-", ADA, "RE-2", 1),
        ("RE-", ADA, "2 mugs of invoice no.re-2.", 1),
        ("RE-", ADA, "RE-30", None),
        ("RE-", STRANGER, " re-3 ", 2),
        ("RE-", STRANGER, "Bestellung 2", 2),
        ("2026/", ADA, "2026/2", 1),
        ("2026/", STRANGER, "bought in 2026/2", None),
        # A plain number is an order's number first, and an invoice's otherwise.
        ("", ADA, "2", 2),
        ("", ADA, "invoice 3", 2),
        ("", STRANGER, "3 mugs", None),
    ],
)
def test_match(shop, prefix, email, contract, number):
    """Ada's orders 1 and 2 have the invoices 2 and 3."""
    shop.staff("start_invoice_series", prefix=prefix, first=2)
    for session in (shop.ada, shop.bob):
        shop.documents(shop.pay(shop.buy(session)))

    shop.ask("withdraw", name="Ada", email=email, contract=contract)
    shop.run(2)

    (listed,) = shop.staff("list_withdrawals")["withdrawals"]
    assert listed.get("number") == number
    assert listed["verified"] == (number is not None and email == ADA)


def test_export_of_an_order_has_only_its_withdrawals(shop):
    order = shop.buy()
    for email, contract in (ADA, "Order 1"), (STRANGER, "1"), (STRANGER, "a mug"):
        shop.ask("withdraw", name="Ada", email=email, contract=contract)
    shop.run(2)

    data = shop.staff("export_order", order=order["id"])
    assert [each["contract"] for each in data["withdrawals"]] == ["Order 1"]
