"""Everything that the holder of an order may do, for each way of holding it."""

from typing import NamedTuple

import pytest

from cartnet.base.errors import ApiError
from tests.shop.kept_orders.shop import EMAIL, PASSWORD
from tests.shop.staff_orders.entries import link, reread

pytestmark = pytest.mark.standard

HOLDERS = "guest's session", "link", "account", "account by link"

# fmt: off
RIGHTS = {
    #                        guest  link   account  by link
    "view":                 (True,  True,  True,    True),
    "pay":                  (True,  True,  True,    True),
    "read_invoice":         (True,  True,  True,    True),
    "review":               (True,  True,  True,    True),
    "read_withdrawals":     (True,  True,  True,    True),
    "list":                 (True,  False, True,    True),
    "drop":                 (False, False, False,   True),
    "read_unsubscribe":     (True,  False, True,    False),
    "cancel":               (True,  False, True,    False),
    "redirect_mails":       (False, False, True,    False),
    "erase":                (True,  False, True,    False),
    "appear_in_export":     (False, False, True,    False),
    "block_guest_erasure":  (False, False, True,    False),
}
# fmt: on


class Holder(NamedTuple):
    """Somebody with a session or a key. Each method tries to use one right."""

    shop: object
    order: dict
    session: str | None
    key: dict

    def ask(self, call, **args):
        return self.shop.ask(call, self.session, order=self.order["id"], **args)

    def view(self):
        return self.ask("view_order" if self.key else "get_order", **self.key)

    def pay(self):
        return self.ask("check_payment", **self.key)

    def read_invoice(self):
        self.shop.finish(self.order)
        [invoice] = self.shop.documents(self.order)
        return self.ask("get_document", document=invoice["id"], **self.key)

    def review(self):
        return self.ask("list_own_product_reviews", **self.key)

    def read_withdrawals(self):
        return self.ask("list_order_withdrawals", **self.key)

    def list(self):
        return self.shop.ask("list_orders", self.session)["orders"]

    def drop(self):
        self.ask("drop_kept_order")
        return not self.list()

    def read_unsubscribe(self):
        return self.ask("get_order_unsubscribe")

    def cancel(self):
        return self.ask("cancel_order")["status"] == "cancelled"

    def redirect_mails(self):
        self.shop.ask("change_account", self.session, email="new@x.org", **PASSWORD)
        return reread(self.shop, self.order)["contact"]["email"] != EMAIL

    def erase(self):
        self.shop.finish(self.order)
        self.shop.ask("delete_account", self.session, **PASSWORD)
        return "contact" not in reread(self.shop, self.order)

    def appear_in_export(self):
        return self.shop.staff("export_account", user="ada")["orders"]

    def block_guest_erasure(self):
        self.shop.finish(self.order)
        return self.shop.staff("erase_guest", email=EMAIL) == {"erased": 0}


def hold(shop, shard, kind):
    """Place a guest's order. Even the account by link has the order's address."""
    order = shop.buy(guest := shop.new_guest(shard))
    match kind:
        case "guest's session":
            return Holder(shop, order, guest, {})
        case "link":
            key = {"access_key": link(shop, order)["access_key"]}
            return Holder(shop, order, None, key)
        case "account":
            shop.log_in_after(guest)
        case "account by link":
            shop.keep(order)
    return Holder(shop, order, shop.ada, {})


@pytest.mark.parametrize("kind", HOLDERS)
@pytest.mark.parametrize("right", RIGHTS)
def test_right(shop, shard, right, kind):
    holder = hold(shop, shard, kind)

    try:
        is_allowed = bool(getattr(holder, right)())
    except ApiError as error:
        if error.code not in ("unauthenticated", "forbidden", "not_found"):
            raise
        is_allowed = False

    assert is_allowed == RIGHTS[right][HOLDERS.index(kind)]
