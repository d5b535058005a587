"""The actions that give the stored shop the data of format version 11."""

from typing import Any, Final, override

from tests.released.stored.features import ONE_TEA
from tests.released.stored.version_9 import IBAN
from tests.released.stored.version_10 import PHONE_ORDER, Version10
from tests.system.conditions import eventually

SETTINGS: Final = {
    "sale_notice_days": 5,
    "picture_shape": "portrait",
    "home_text": "Tee aus **aller** Welt.",
    "footer_contact": "Telefon 044 123 45 67",
    "social_links": [{"name": "Mastodon", "url": "https://social.example/@teehaus"}],
    "account_holder": "Teehaus AG",
    "payment_methods": [
        {"id": "outside"},
        {"id": "stripe"},
        {"id": "bank_transfer", "instructions": f"Teehaus AG, IBAN {IBAN}", "days": 10},
        {"id": "on_delivery", "shipping_methods": ["post"]},
    ],
}
PREORDER_DATE: Final = "2099-03-31"
ENGRAVING: Final = "Für Zoë\n♥"
TEXT_IN_CART: Final = "For Ann"
EXPIRING_TOKEN: Final = "stocktaking"


class Version11(Version10):
    """Also uses pre-orders, personal texts, follow-up orders and token warnings."""

    @override
    def _change_settings(self) -> None:
        """Also change the catalogue, which the import job locks later."""
        super()._change_settings()
        field = {"label": "Gravur", "max_length": 20, "required": False}
        spoon = {"item": "spoon", "name": "Spoon", "price": 900, "stock": 50}
        self._call("clerk", "put_item", **spoon, text_field=field)
        bowl = {"item": "bowl", "name": "Bowl", "price": 2500, "stock": 12}
        self._call("clerk", "put_item", **bowl, preorder_date=PREORDER_DATE)
        for position, item in enumerate(("shirt-m", "Shirt-S"), 1):
            self._call("clerk", "change_item", item=item, variant_position=position)
        key = self.record.app_key
        (product,) = self._shop.get_as_app("products?sku=secret", key)
        self._shop.get_as_app(
            f"products/{product['id']}", key, {"tax_class": "reduced"}
        )

        terms = {"name": EXPIRING_TOKEN, "rights": ["orders"], "days": 10}
        token = self._call("operator", "create_token", **terms)
        self.record.sessions[EXPIRING_TOKEN] = token["token"]
        self._call(EXPIRING_TOKEN, "find_orders")

    @override
    def use_features(self) -> None:
        super().use_features()
        self._call("operator", "change_settings", expected_version=5, **SETTINGS)
        moved = {"source": "/blog", "target": "https://blog.example/"}
        self._call("operator", "put_redirects", redirects=[moved])

        self._call("ann", "add_to_cart", item="bowl", quantity=2)
        self._call("ann", "add_to_cart", item="spoon", quantity=1, text=ENGRAVING)
        self._order("ann", "pre-ordered", paid=True, payment_method="outside")
        self._replace()
        self._exchange_evenly()
        eventually(self._is_warned, "the token's warning is queued")

    def _replace(self) -> None:
        """Cancel a discounted order, whose payment then moves to its successor."""
        texts = [{"text": ENGRAVING, "quantity": 1}]
        lines = [{"item": "spoon", "quantity": 2, "texts": texts}]
        terms = {**PHONE_ORDER, "lines": lines, "discount_percent": "10"}
        first = self._enter("replaced", **terms)
        call = {"order": first["id"]}
        payment = {"amount": first["total"], "reference": "for the spoons"}
        self._call("provider", "confirm_payment", **call, **payment)
        self._call("clerk", "cancel_order", **call)
        copy = self._call("provider", "get_order_copy", **call)
        self._enter("successor", **copy["arguments"])
        self._wait_for("replaced", lambda order: order["payment"]["refund"] == "done")

    def _exchange_evenly(self) -> None:
        """Exchange one of two shipped teas for another."""
        order = self._order(
            "ann", "half exchanged", paid=True, payment_method="outside"
        )
        self._call("clerk", "mark_order", order=order, delivery="shipped")
        units = {"returned": ONE_TEA, "lines": ONE_TEA}
        quote = self._call("provider", "quote_exchange", order=order, **units)
        self._enter("even exchange", **quote["arguments"])

    def _is_warned(self) -> bool:
        tokens = self._call("operator", "list_tokens")["tokens"]
        return any(each.get("expiring") for each in tokens)

    @override
    def leave_loose_ends(self) -> None:
        """Also leave a personal text in a cart."""
        self._call("ann", "add_to_cart", item="spoon", quantity=1, text=TEXT_IN_CART)
        super().leave_loose_ends()

    @override
    def questions(self) -> list[dict[str, Any]]:
        orders = self.record.orders
        calls: list[tuple[str, str, dict[str, Any]]] = [
            ("", "find_redirect", {"path": "/blog"}),
            ("clerk", "get_takings", {}),
            ("clerk", "list_preorders", {"item": "bowl"}),
            ("provider", "get_order_copy", {"order": orders["replaced"]}),
            ("operator", "find_buyers", {"text": "079 123 45 67"}),
        ]
        asked = [{"as": user, "call": call, "args": args} for user, call, args in calls]
        return [*super().questions(), *asked]
