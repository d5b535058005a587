"""A shop with every kind of copy, as release 0.13.0 stored it.

Each order has a label, and the customer of most labels is called Quill.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, Final

from tests.shop.books.bookshop import ADDRESS, GERMANY

PASSWORD: Final = "correct horse"
MUG: Final = {"item": "mug", "quantity": 1}
POSTAL: Final = {**ADDRESS, "name": "Eve Quill"}
OTHER: Final = {"email": "other@example.org"}

Call = Callable[..., Any]
"""Makes a call with arguments, as the operator unless it is given a ``session``."""


@dataclass
class CopiedOrders:
    """Fills a shop, and records what the migration has to do with each order.

    :ivar owners: The username that each order must have in the end, by its label.
    """

    call: Call
    orders: dict[str, Any] = field(default_factory=dict)
    owners: dict[str, str] = field(default_factory=dict)

    def fill(self) -> None:
        methods = [*GERMANY["payment_methods"], {"id": "on_delivery"}]
        self._change_settings(GERMANY | {"payment_methods": methods})
        self.call(
            "put_item", {"item": "mug", "name": "Mug", "price": 1990, "stock": 999}
        )
        self._fill_present_account()
        self._fill_erased_account()
        self._fill_erased_guest()
        self._fill_account_without_invoices()

    def read(self) -> dict[str, Any]:
        """Return staff's present view of each order, by label."""
        return {
            label: self.call("get_order", {"order": order["id"]})
            for label, order in self.orders.items()
        }

    def _fill_present_account(self) -> None:
        first = self._pay(self._buy("kept", "kim"))
        self._add("kept addition", first, "kim")
        self._add("kept addition for another", first, None, contact=OTHER)
        moved = self._add("kept addition given away", first, None)
        self.call("correct_order", {"order": moved["id"], "contact": OTHER})
        self._copy("kept copy", first, "kim", contact={"email": "KIM@example.org"})
        self._copy("kept copy for another", first, None, contact=OTHER)
        self._copy("kept copy without address", first, None, contact={})
        exchange = self._exchange("kept exchange", self._ship(first), "kim")
        self._exchange("kept exchange of exchange", self._ship(exchange), "kim")
        successor = self._replace("kept successor", self._buy("replaced", "kim"), "kim")
        self._add("kept addition of successor", successor, "kim")
        self._enter("kept phone order", None, contact=first["contact"])

    def _fill_erased_account(self) -> None:
        first = self._pay(self._buy("erased", "eve", "~"))
        self._finish(self._add("erased addition", first, "~"))
        self._add("open addition", first, None)
        self._ship(
            self._add("owed addition", first, None, payment_method="on_delivery")
        )
        self._finish(self._add("addition for another", first, None, contact=OTHER))
        self._finish(self._copy("copy of erased", first, None))
        self._finish(self._enter("phone order", None, contact=first["contact"]))
        self._ship(self._exchange("erased exchange", self._ship(first), "~"))
        second = self._finish(self._buy("erased second", "eve", "~"))
        self._cancel(self._exchange("unsettled exchange", second, None))
        replaced = self._pay(self._buy("erased replaced", "eve", "~"))
        paid = {"paid": {"by": "transfer"}, "expected_total": replaced["total"]}
        successor = self._replace("erased successor", replaced, "~", **paid)
        self._finish(self._add("erased addition of successor", successor, "~"))
        self._ship(successor)
        late = self._cancel(self._buy("paid late", "eve", "~"))
        self.call("delete_account", {"user": "eve"})
        self._pay(late)
        # Releases before 0.13.0 left such a note. Somebody else now has her username.
        self._note(first)
        self._buy("new eve", "eve", is_new=True)

    def _fill_erased_guest(self) -> None:
        contact = {"email": "guest@example.org"}
        first = self._pay(self._enter("erased phone order", "~", contact=contact))
        self._finish(
            self._add("guest's addition for another", first, None, contact=OTHER)
        )
        self._ship(first)
        self.call("erase_guest", contact)

    def _fill_account_without_invoices(self) -> None:
        first = self._buy("uninvoiced", "una", "~")
        moved = self._replace("successor given away", first, None)
        self.call("correct_order", {"order": moved["id"], "contact": OTHER})
        self._finish(moved)
        self.call("delete_account", {"user": "una"})

    def _change_settings(self, changes: dict[str, Any]) -> None:
        version = self.call("get_settings", {})["version"]
        self.call("change_settings", {"expected_version": version, **changes})

    def _record(self, label: str, order: Any, owner: str | None) -> Any:
        self.orders[label], self.owners[label] = order, owner or order["user"]
        self._note(order)
        return order

    def _buy(
        self, label: str, user: str, owner: str | None = None, *, is_new: bool = False
    ) -> Any:
        login = {"username": user, "password": PASSWORD}
        if is_new or all(order["user"] != user for order in self.orders.values()):
            self.call("create_account", login, session=None)
        session = self.call("login", login, session=None)["session"]
        self.call("add_to_cart", MUG, session=session)
        contact = {"email": f"{user}@example.{'net' if is_new else 'org'}"}
        args = {
            "address": POSTAL,
            "contact": contact,
            "payment_method": "bank_transfer",
        }
        return self._record(label, self.call("checkout", args, session=session), owner)

    def _enter(self, label: str, owner: str | None, **args: Any) -> Any:
        """Enter an order. Without an ``owner``, the migration must leave it alone."""
        defaults = {"lines": [MUG], "address": POSTAL}
        if "returned" not in args and "paid" not in args:
            defaults["payment_method"] = "bank_transfer"
        return self._record(label, self.call("create_order", defaults | args), owner)

    def _copy(self, label: str, original: Any, owner: str | None, **args: Any) -> Any:
        args.setdefault("contact", {"email": original["contact"]["email"]})
        return self._enter(label, owner, copied_from=original["id"], **args)

    def _add(self, label: str, original: Any, owner: str | None, **args: Any) -> Any:
        return self._copy(label, original, owner, ships_with=original["id"], **args)

    def _replace(
        self, label: str, original: Any, owner: str | None, **args: Any
    ) -> Any:
        return self._copy(label, self._cancel(original), owner, replaces=True, **args)

    def _exchange(self, label: str, original: Any, owner: str | None) -> Any:
        units = {"order": original["id"], "returned": [MUG], "lines": [MUG]}
        return self._enter(
            label, owner, **self.call("quote_exchange", units)["arguments"]
        )

    def _note(self, order: Any) -> None:
        self.call("note_order", {"order": order["id"], "internal_note": "Quill rang"})

    def _pay(self, order: Any) -> Any:
        payment = {"amount": order["total"], "reference": f"Quill {order['number']}"}
        self.call("confirm_payment", {"order": order["id"], **payment})
        return order

    def _ship(self, order: Any) -> Any:
        parcel = {"delivery": "shipped", "note": "Dear Ms Quill"}
        self.call("mark_order", {"order": order["id"], **parcel})
        return order

    def _cancel(self, order: Any) -> Any:
        self.call("cancel_order", {"order": order["id"]})
        return order

    def _finish(self, order: Any) -> Any:
        return self._ship(self._pay(order))
