"""The actions that give the stored shop the data of format version 15."""

from typing import Any, Final, override

from tests.released.stored.features import ONE_TEA
from tests.released.stored.version_10 import PHONE_ORDER
from tests.released.stored.version_14 import Version14

DROP_TIME: Final = 4_000_000_000
GRINDS: Final = ["Whole", "Fine"]
SALE_PRICE: Final = 1500
DELIVERY: Final = {"batch": "monday", "quantities": {"coffee": 12}}
RETURNED_CODE: Final = "SINGLE"
"""A code for one order. That order was cancelled after an exchange."""

KEEPER: Final = "keeper"
"""An account that has kept a guest's order, from another shard if there is one."""

MOVER: Final = "mover"
"""An account that has changed its email address, and owes money on invoice."""

CARELESS: Final = "careless"
"""An account with a common password."""


class Version15(Version14):
    """Also uses drops, choices, deliveries, invoiced orders, kept orders and steps."""

    @override
    def _change_settings(self) -> None:
        """Also change the catalogue, which the import job locks later."""
        super()._change_settings()
        field = {"label": "Grind", "required": True, "choices": GRINDS}
        later = {"starts_at": DROP_TIME, "ends_at": DROP_TIME + 86_400}
        items: dict[str, dict[str, Any]] = {
            "coffee": {"text_field": field},
            "decaf": {"text_field": field},
            "drop": {"available_from": DROP_TIME},
            "kettle": {"scheduled_sale": {"price": SALE_PRICE, "ends_at": DROP_TIME}},
            "strainer": {"scheduled_sale": {"price": SALE_PRICE, **later}},
            "tray": {"scheduled_sale": {"price": SALE_PRICE}},
            "crate": {"shipping_class": "Fragile"},
        }
        for item, more in items.items():
            basics = {"item": item, "name": item.title(), "price": 2000, "stock": 20}
            self._call("clerk", "put_item", **basics, **more)
        self._call("clerk", "change_item", item="tray", scheduled_sale={})
        self._call("clerk", "add_delivery", **DELIVERY)
        imported = {"item": "coffee", "price": 1900, "reduction": "5e", "stock": 8}
        self._call("clerk", "record_last_imports", items=[imported])

        key = self.record.app_key
        (product,) = self._shop.get_as_app("products?sku=secret", key)
        change = {"shipping_class": "fragile"}
        self._shop.get_as_app(f"products/{product['id']}", key, change)
        app = {"name": "freight", "scope": "read", "title": "配送"}
        self._call("operator", "create_app_key", **app)

    @override
    def _list_imported_items(self) -> list[dict[str, Any]]:
        shade = {"item": "shade-s", "name": "Shade", "price": 1900, "stock": 3}
        variant = {**shade, "group": "Shade", "option": "S"}
        return [*super()._list_imported_items(), variant]

    @override
    def use_features(self) -> None:
        super().use_features()
        self._swap_choice()
        self._keep_orders()
        self._sell_on_invoice()
        self._use_common_password()
        self._pack()
        self._refund_exchange()
        self._follow_changes()

    def _swap_choice(self) -> None:
        for text in GRINDS:
            self._call("ann", "add_to_cart", item="coffee", quantity=1, text=text)
        order = self._buy("choice swapped")
        old_texts = [{"text": GRINDS[1], "quantity": 1}]
        swap = {"item": "coffee", "quantity": 1, "to": "decaf", "old_texts": old_texts}
        self._write("choice swap", "swap_items", order=order, swaps=[swap])

    def _keep_orders(self) -> None:
        """Give two accounts a guest's order each, and delete the second account."""
        for user, state in ((KEEPER, "kept"), ("quitter", "kept and erased")):
            self._register(user)
            order = self._order_elsewhere(user, state)
            self._call(user, "keep_order", order=order["id"], **order["link"])
        self._call("clerk", "mark_order", order=order["id"], delivery="shipped")
        self._call(user, "delete_account", password=self.record.passwords.pop(user))

    def _order_elsewhere(self, user: str, state: str) -> dict[str, Any]:
        """Order as a guest, on another shard than the user's if the shop has one."""
        while True:
            self.record.sessions["visitor"] = self._call("", "create_guest")["session"]
            shard = self._call("visitor", "whoami")["shard"]
            if self._shop.server is not None or shard != self._shards[user]:
                break
        order = self._order("visitor", state, paid=True, payment_method="outside")
        self._repeatable.pop()
        access_key = self._call("visitor", "get_order", order=order)["access_key"]
        return {"id": order, "link": {"access_key": access_key}}

    def _sell_on_invoice(self) -> None:
        """Enter two orders for an account, ship one, and change its email address."""
        self._register(MOVER)
        account = {"password": self.record.passwords[MOVER], "email": "old@example.org"}
        self._call(MOVER, "change_account", **account)
        terms = {**PHONE_ORDER, "contact": {"email": account["email"]}}
        for state in ("to be invoiced", "on invoice"):
            entered = {"as": "operator", "call": "create_order", "key": state}
            entered["args"] = {**terms, "user": MOVER, "invoice_days": 30}
            order = self.record.send(self._shop, entered)["ok"]["id"]
            self.record.orders[state] = order
        self._call("clerk", "mark_order", order=order, delivery="shipped")
        self._call(MOVER, "change_account", **account | {"email": "new@example.org"})

    def _use_common_password(self) -> None:
        self._register(CARELESS)
        passwords = self.record.passwords
        change = {"password": passwords[CARELESS], "new_password": "password123"}
        assert self._call(CARELESS, "change_password", **change)["common_password"]
        passwords[CARELESS] = change["new_password"]

    def _pack(self) -> None:
        token = self._call(
            "operator", "create_token", name="packer", rights=["packing"]
        )
        self.record.sessions["packer"] = token["token"]
        order = self._buy("packed by a packer")
        self._call("packer", "mark_order", order=order, delivery="packed")

    def _refund_exchange(self) -> None:
        """Refund a discounted order's exchanged unit, and then cancel the order."""
        self._call("operator", "put_discount", code=RETURNED_CODE, percent="5", uses=1)
        state = "exchanged and refunded"
        order = self._buy(state, discount_code=RETURNED_CODE)
        self._call("clerk", "mark_order", order=order, delivery="shipped")
        units = {"order": order, "returned": ONE_TEA, "lines": ONE_TEA}
        quote = self._call("provider", "quote_exchange", **units)
        free = self._enter("refunded exchange", **quote["arguments"])
        self._refund(state, "exchanged unit", lines=ONE_TEA, exchange=free["id"])
        self._call("clerk", "cancel_order", order=order, returned=True)

    def _follow_changes(self) -> None:
        """Correct an order with an addition, and then replace that addition.

        The patched shop leaves the step by which the order lists the new addition.
        """
        first = self._buy("followed")
        copy = self._call("provider", "get_order_copy", order=first)["arguments"]
        terms = {**copy, "lines": ONE_TEA, "ships_with": first}
        addition = self._enter("replaced addition", **terms)["id"]
        self._call("clerk", "correct_order", order=first, contact={"phone": "2"})
        self._call("clerk", "cancel_order", order=addition)
        copy = self._call("provider", "get_order_copy", order=addition)["arguments"]
        self._enter("successor of an addition", **copy)

    @override
    def _choose_pending_terms(self, user: str) -> dict[str, Any]:
        """Also send the digest of the delivery details, which a pending order keeps."""
        terms = super()._choose_pending_terms(user)
        quote = self._call(user, "quote", address=terms["address"])
        return {**terms, "expected_delivery": quote["delivery_digest"]}

    @override
    def questions(self) -> list[dict[str, Any]]:
        items = ["coffee", "drop", "kettle", "strainer", "tray", "shade-s"]
        calls: list[tuple[str, str, dict[str, Any]]] = [
            *[(user, "get_item", {"item": i}) for user in ("", "clerk") for i in items],
            ("", "list_former_categories", {}),
            (
                "ann",
                "list_order_withdrawals",
                {"order": self.record.orders["withdrawn"]},
            ),
            ("clerk", "find_last_imports", {"ids": items}),
            ("clerk", "find_orders", {"owed_on_invoice": True}),
            ("packer", "find_orders", {}),
            ("operator", "export_account", {"user": KEEPER}),
            ("operator", "get_distance_sales", {}),
            ("operator", "list_app_titles", {}),
        ]
        asked = [{"as": user, "call": call, "args": args} for user, call, args in calls]
        return [*super().questions(), *asked]
