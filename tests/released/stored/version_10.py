"""The actions that give the stored shop the data of format version 10."""

from typing import Any, Final, override

from tests.fake_stripe.server import FakeStripe
from tests.released.stored.features import ADDRESS, ONE_TEA
from tests.released.stored.shop import WEBHOOK_PORT
from tests.released.stored.version_9 import APP, Version9
from tests.released.stored.version_9 import SETTINGS as VERSION_9_SETTINGS
from tests.system.conditions import eventually

SETTINGS: Final = {
    "menu": [{"label": "Cards", "path": "/categories/Paper/Cards"}],
    "home_categories": True,
    "home_offers": True,
    "payment_methods": [
        *VERSION_9_SETTINGS["payment_methods"][:-1],
        {"id": "on_delivery", "shipping_methods": ["post"]},
    ],
}
CALLER: Final = "caller@example.org"
PHONE_ORDER: Final = {
    "lines": ONE_TEA,
    "address": ADDRESS,
    "contact": {"email": CALLER},
    "payment_method": "bank_transfer",
}
WELCOME_CODE: Final = "WELCOME"
RAISED_NUMBER: Final = 2001


class Version10(Version9):
    """Also uses staff orders, holds, renames, positions and codes that work once."""

    @override
    def open_shop(self) -> None:
        """Also rename a category, while the shop still merges import jobs."""
        super().open_shop()
        for item in ("card-a", "card-b"):
            card = {"name": "Card", "price": 300, "stock": 9, "category": "Cards"}
            variant = {"group": "Card", "option": item}
            self._call("clerk", "put_item", item=item, **card, **variant)
        self._call("operator", "rename_category", category="Cards", to="Paper > Cards")
        eventually(
            lambda: self._call("clerk", "get_import")["state"] == "done",
            "the category is renamed",
        )

    @override
    def _change_settings(self) -> None:
        """Also change the catalogue, which the import job locks later."""
        super()._change_settings()
        self._call("clerk", "change_item", item="tea", position=1, expected_price=450)
        sale = {"sale": "running", "percent": "20", "items": ["mug"]}
        self._call("clerk", "put_sale", **sale, excluded_groups=["Card"])
        self._call("operator", "change_app", name=APP, holds=True)

        key = self.record.app_key
        (card,) = self._shop.get_as_app("products?search=Card", key)
        self._shop.get_as_app(f"products/{card['id']}", key, {"status": "draft"})

        # A revoked token's webhook leaves a bookmark for its successor.
        token = self._call("operator", "create_token", name="old", rights=["orders"])
        self.record.sessions["old"] = token["token"]
        url = f"http://127.0.0.1:{WEBHOOK_PORT}/old"
        self._call("old", "put_webhook", url=url, paused=True)
        self._call("operator", "remove_token", name="old")

    @override
    def _take_cards(self, stripe: FakeStripe) -> None:
        """Also leave a refund that waits at Stripe."""
        super()._take_cards(stripe)
        self._pay(stripe, "waiting refund")
        stripe.account.refund_status = "requires_action"
        self._refund("waiting refund", "waiting", amount=40)
        self._wait_for("waiting refund", lambda order: "waiting_reason" in str(order))

    @override
    def use_features(self) -> None:
        super().use_features()
        self._call("operator", "change_settings", expected_version=4, **SETTINGS)
        self._call("operator", "set_next_order_number", number=RAISED_NUMBER)
        once = {"amount": 100, "once_per_customer": True}
        self._call("operator", "put_discount", code=WELCOME_CODE, **once)
        self._enter("by phone", **PHONE_ORDER, discount_code=WELCOME_CODE)
        self._exchange()
        held = self._order("ann", "held", paid=True, payment_method="outside")
        self._call("provider", "hold_order", order=held)

    def _enter(self, state: str, **args: Any) -> dict[str, Any]:
        question = {"as": "provider", "call": "create_order", "args": args}
        question["key"] = state
        order = self.record.send(self._shop, question)["ok"]
        self._repeatable.append(question)
        self.record.orders[state] = order["id"]
        return dict(order)

    def _exchange(self) -> None:
        """Cancel a paid order, and move its payment to a copy that is handed over."""
        first = self._order("ann", "exchanged", paid=True, payment_method="outside")
        self._call("clerk", "cancel_order", order=first)
        terms = {"lines": [{**ONE_TEA[0], "price": 400}], "handed_over": True}
        terms |= {"notify": False, "copied_from": first, "paid": {"by": "other"}}
        total = self._call("provider", "quote_order", **terms)["total"]
        copy = self._enter("handed over", **terms, expected_total=total)
        self._call("provider", "move_payment", order=first, to=copy["number"])

    @override
    def questions(self) -> list[dict[str, Any]]:
        calls: list[tuple[str, str, dict[str, Any]]] = [
            ("", "find_items", {"reduced": True}),
            ("", "find_redirect", {"path": "/categories/Cards"}),
            ("clerk", "find_orders", {"on_hold": True}),
            ("clerk", "find_orders", {"text": "L-2", "exact": True}),
            ("clerk", "find_orders", {"buyer": CALLER}),
            ("operator", "find_buyers", {}),
        ]
        asked = [{"as": user, "call": call, "args": args} for user, call, args in calls]
        return [*super().questions(), *asked]
