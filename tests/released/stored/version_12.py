"""The actions that give the stored shop the data of format version 12."""

from typing import Any, Final, override

from tests.released.stored.features import ONE_TEA
from tests.released.stored.version_10 import PHONE_ORDER
from tests.released.stored.version_11 import ENGRAVING, PREORDER_DATE, Version11

SHIPPED_TEXT: Final = "Enjoy your tea."
SETTINGS: Final = {
    "filter_options": ["Colour"],
    "swatches": [{"value": "Navy", "colour": "#00008b"}],
    "mail_texts": {"confirmed": "Grüezi!\nDanke.", "shipped": SHIPPED_TEXT},
}
DELAYED_DATE: Final = "2099-04-30"
CORRECTED_TEXT: Final = "Für Zoé"
LATE_REFERENCE: Final = "Transfer 12"
ACCEPTED: Final = [["exchange_settled", '"original_refunded"']]
"""The metadata that accepts an exchange whose original order was refunded."""


class Version12(Version11):
    """Also uses delays, filters, mail texts, late payments and unsettled exchanges."""

    @override
    def _change_settings(self) -> None:
        """Also change the catalogue, which the import job locks later."""
        super()._change_settings()
        vase = {"item": "vase", "name": "Vase", "price": 3000, "stock": 12}
        vase |= {"options": {"Colour": "Navy"}, "preorder_date": PREORDER_DATE}
        self._call("clerk", "put_item", **vase)
        self._delay_preorders()

    def _delay_preorders(self) -> None:
        """Announce a new date to two customers, and release one of their orders."""
        for state in ("released early", "delayed"):
            contact = {"email": f"{state.replace(' ', '.')}@example.org"}
            self._fill_cart("ann", "vase")
            self._order("ann", state, paid=True, contact=contact)
        self._call("clerk", "change_item", item="vase", preorder_date=DELAYED_DATE)
        delay = {"item": "vase", "note": "The kiln broke."}
        assert self._call("clerk", "announce_preorder_delay", **delay)["announced"] == 2
        released = self._call("clerk", "release_preorders", item="vase", on_hand=3)
        assert released["released"] == 1

    @override
    def use_features(self) -> None:
        super().use_features()
        self._call("operator", "change_settings", expected_version=6, **SETTINGS)
        lines = [{"item": "spoon", "texts": [{"text": CORRECTED_TEXT, "quantity": 1}]}]
        engraved = self.record.orders["pre-ordered"]
        self._call("clerk", "correct_order", order=engraved, lines=lines)

        self._pay_late("matched by reference", LATE_REFERENCE)
        self._wait_for(
            "matched by reference", lambda order: order["payment"]["refund"] == "done"
        )
        self._pay_late("matched by amount", "Another transfer")
        self._refund_exchanged("unsettled exchange")
        accepted = self._refund_exchanged("accepted exchange")
        self._call("clerk", "annotate_order", order=accepted, meta=ACCEPTED)
        self._erase_cart_text()

    def _pay_late(self, state: str, reference: str) -> None:
        """Report a transfer for a cancelled order whose successor is already paid."""
        first = self._enter(state, **PHONE_ORDER, notify=False)
        self._call("clerk", "cancel_order", order=first["id"])
        terms = self._call("operator", "get_order_copy", order=first["id"])["arguments"]
        terms["paid"] = {"by": "transfer", "reference": LATE_REFERENCE}
        terms["expected_total"] = first["total"]
        question = {"as": "operator", "call": "create_order", "args": terms}
        entered = self.record.send(self._shop, {**question, "key": state})
        self.record.orders[f"successor, {state}"] = entered["ok"]["id"]
        payment = {"amount": first["total"], "reference": reference}
        self._call("provider", "confirm_payment", order=first["id"], **payment)

    def _refund_exchanged(self, state: str) -> str:
        """Exchange a tea, cancel the original order, and return the free order's id."""
        terms = {"payment_method": "outside", "contact": {"email": "swap@example.org"}}
        order = self._order("ann", f"original, {state}", paid=True, **terms)
        self._call("clerk", "mark_order", order=order, delivery="shipped")
        units = {"returned": ONE_TEA, "lines": ONE_TEA}
        quote = self._call("provider", "quote_exchange", order=order, **units)
        free = self._enter(state, **quote["arguments"])
        self._call("clerk", "cancel_order", order=order, returned=True)
        self._wait_for(state, lambda order: order.get("exchange_problem"))
        return str(free["id"])

    def _erase_cart_text(self) -> None:
        """Erase a guest who has left a personal text in the cart."""
        guest, email = "forgotten", "forgotten@example.org"
        self.record.sessions[guest] = self._call("", "create_guest")["session"]
        terms = {"payment_method": "outside", "contact": {"email": email}}
        order = self._order(guest, guest, paid=True, **terms)
        self._repeatable.pop()
        self._call(guest, "add_to_cart", item="spoon", quantity=1, text=ENGRAVING)
        self._call("clerk", "mark_order", order=order, delivery="shipped")
        assert self._call("operator", "erase_guest", email=email)["erased"] == 1

    @override
    def questions(self) -> list[dict[str, Any]]:
        calls: list[tuple[str, str, dict[str, Any]]] = [
            ("", "find_items", {"options": ["Colour:Navy"], "with_options": True}),
            ("clerk", "get_order_counts", {}),
            ("clerk", "list_preorders", {"item": "vase"}),
            ("clerk", "find_orders", {"exchange_problem": True}),
            ("clerk", "find_orders", {"uninvoiced": True}),
        ]
        asked = [{"as": user, "call": call, "args": args} for user, call, args in calls]
        return [*super().questions(), *asked]
