"""The actions that give the stored shop the data of format version 14."""

from typing import Any, Final, override

from tests.released.stored.features import ONE_TEA
from tests.released.stored.version_9 import POST
from tests.released.stored.version_13 import CONSENT, Version13
from tests.system.conditions import eventually

SURCHARGE: Final = 1000
SETTINGS: Final = {
    "shipping_methods": [
        {
            **POST,
            "surcharges": [{"class": "Bulky", "amount": SURCHARGE}],
            "min_days": 2,
            "max_days": 4,
        }
    ],
    "manufacturers": [{"brand": "Töpferei", "text": "Töpferei AG\nBern"}],
    "statistics": "all",
    "low_stock_mail": True,
    "always_light": True,
    "hide_sold_out": True,
}
TABLE: Final = {
    "item": "table",
    "name": "Table",
    "price": 20_000,
    "shipping_class": "Bulky",
    "lead_days": 10,
    "filter_values": ["Colour:Navy", "Colour:Red"],
    "seo_title": "Teetisch",
    "seo_description": "Ein Tisch für Tee.",
}
CAMPAIGN: Final = "utm_source=news&utm_medium=email&utm_campaign=spring"
UNSUBSCRIBED: Final = ("first.leaver@example.org", "second.leaver@example.org")
LINK_RECIPIENT: Final = "subscriber@example.org"
TOKEN_FILE: Final = "unsubscribe-token"
"""The file in which the patched shop leaves the token of an unsubscribe link."""


class Version14(Version13):
    """Also uses swaps, additions, shipping classes, statistics and unsubscribes."""

    @override
    def _change_settings(self) -> None:
        """Also change the catalogue, which the import job locks later."""
        super()._change_settings()
        self._call("clerk", "put_item", **TABLE, stock=20)
        for item, stock in (("sock-s", 20), ("sock-l", 20), ("last", 2)):
            sock = {"item": item, "name": item.title(), "price": 700, "stock": stock}
            self._call("clerk", "put_item", **sock)

    @override
    def use_features(self) -> None:
        super().use_features()
        self._save(**SETTINGS)
        self._count_visit()
        self._change_orders()
        self._restock_exchange()
        self._unsubscribe()
        self._fill_cart("ann", "table", "last")
        arrival = {"query": CAMPAIGN}
        self._buy("bulky", arrival=arrival)
        order = self._buy("source removed", arrival=arrival)
        self._call("clerk", "correct_order", order=order, remove=["source"])

    def _buy(self, state: str, **terms: Any) -> str:
        return self._order("ann", state, paid=True, payment_method="outside", **terms)

    def _write(self, key: str, call: str, **args: Any) -> None:
        question = {"as": "operator", "call": call, "args": args, "key": key}
        response = self.record.send(self._shop, question)
        assert "ok" in response, response
        self._repeatable.append(question)

    def _count_visit(self) -> None:
        def is_counted() -> bool:
            self._shop.visit(f"/?{CAMPAIGN}")
            return "spring" in str(self._call("operator", "get_sources"))

        eventually(is_counted, "a visit is counted", pause=1.5)

    def _change_orders(self) -> None:
        """Swap a sock and resend the confirmation, and add to another order."""
        self._fill_cart("ann", "sock-s")
        order = self._buy("swapped", contact={"email": "socks@example.org"})
        swaps = [{"item": "sock-s", "quantity": 1, "to": "sock-l"}]
        self._write("swap", "swap_items", order=order, swaps=swaps)
        self._write("resend", "resend_confirmation", order=order)

        order = self._buy("added to")
        copy = self._call("provider", "get_order_copy", order=order)["arguments"]
        self._enter("addition", **{**copy, "lines": ONE_TEA, "ships_with": order})

    def _restock_exchange(self) -> None:
        """Exchange one of two shipped socks, and put it back into stock."""
        self._fill_cart("ann", "sock-s")
        order = self._buy("restocked")
        self._call("clerk", "mark_order", order=order, delivery="shipped")
        returned, lines = ([{"item": i, "quantity": 1}] for i in ("sock-s", "sock-l"))
        units = {"order": order, "returned": returned, "lines": lines}
        quote = self._call("provider", "quote_exchange", **units)
        self._enter("restocking exchange", **quote["arguments"], restock_returned=True)

    def _unsubscribe(self) -> None:
        """Leave a notice for the next daily mail, and an unused unsubscribe link."""
        first, second = UNSUBSCRIBED
        for state, email in (("unsubscribed", first), ("subscribed", LINK_RECIPIENT)):
            self._buy(state, contact={"email": email}, marketing_consent=CONSENT)
        self._call("operator", "unsubscribe_customer", email=first)
        self._wait_for("unsubscribed", lambda order: "marketing_consent" not in order)
        mail = self._shop.mail
        assert mail is not None
        eventually(
            lambda: any(
                "unsubscribed" in each.message["Subject"] for each in mail.received
            ),
            "the daily mail",
        )
        self._call("operator", "unsubscribe_customer", email=second)
        token = self._shop.cluster.folder / TOKEN_FILE
        self.record.unsubscribe_token = token.read_text()

    @override
    def questions(self) -> list[dict[str, Any]]:
        calls: list[tuple[str, str, dict[str, Any]]] = [
            ("", "get_item", {"item": "table"}),
            ("", "find_items", {"options": ["Colour:Red"]}),
            ("operator", "get_sources", {}),
            ("operator", "list_unsubscribes", {}),
        ]
        asked = [{"as": user, "call": call, "args": args} for user, call, args in calls]
        return [*super().questions(), *asked]
