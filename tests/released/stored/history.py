"""The actions of staff and customers that give the stored shop every kind of data."""

import base64
import json
from hashlib import sha256
from typing import Any, Final
from uuid import uuid4

from tests.released.stored.record import Record
from tests.released.stored.shop import OPERATOR_PASSWORD, Shop
from tests.system.conditions import eventually
from tests.system.customers import PASSWORD
from tests.system.line_clients import LineClient

PICTURE: Final = base64.b64decode(
    "R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7"
)
CYRILLIC_COCO: Final = "\u0441\u043e\u0441\u043e"
"""Registering this name also reserves the Latin "coco", which looks the same."""

USERS: Final = ("ann", "bob@example.org", CYRILLIC_COCO, "zoë", "clerk", "leaver")
STAGED_ITEM: Final = {"item": "staged", "name": "Staged", "price": 5, "stock": 6}


class History:
    """Fills a shop, and collects the requests that read its data back."""

    def __init__(self, shop: Shop) -> None:
        self.record = Record(passwords={"operator": OPERATOR_PASSWORD})
        self._shop = shop
        self._shards: dict[str, str] = {}
        self._repeatable: list[dict[str, Any]] = []

    def _call(self, user: str, call: str, /, **args: Any) -> dict[str, Any]:
        return self.record.call(self._shop, user, call, **args)

    def open_shop(self) -> None:
        """Create items, API tokens, accounts, a guest and a member of staff."""
        record = self.record
        record.log_in(self._shop)
        eventually(lambda: len(record.waiting(self._shop)) == 4, "four receivers")
        self._add_items()
        for name, rights in (
            ("provider", ["orders", "payments"]),
            ("gone", ["orders"]),
        ):
            token = self._call("operator", "create_token", name=name, rights=rights)
            record.sessions[name] = token["token"]
        self._call("operator", "remove_token", name="gone")
        for user in USERS:
            self._register(user)
        while self._shop.server is None and len(set(self._shards.values())) < 2:
            self._register(f"user{len(self._shards)}")
        record.sessions["guest"] = self._call("", "create_guest")["session"]
        self._call("ann", "change_account", password=PASSWORD, email="ann@example.org")
        record.passwords["zoë"] = changed = "another good password"
        self._call("zoë", "change_password", password=PASSWORD, new_password=changed)
        self._call(
            "operator", "put_staff", user="clerk", rights=["catalogue", "orders"]
        )

    def _register(self, user: str) -> None:
        # Without a key, a retry after a timeout would find the username taken.
        args = {"username": user, "password": PASSWORD}
        request = {"call": "create_account", "args": args, "key": uuid4().hex}
        self._shards[user] = self._shop.send(request)["ok"]["shard"]
        self.record.passwords[user] = PASSWORD
        self.record.log_in(self._shop, user)

    def _add_items(self) -> None:
        session = self.record.sessions["operator"]
        name = json.loads(self._shop.http("/api/v1/pictures", session, PICTURE))
        self.record.pictures[name["picture"]] = sha256(PICTURE).hexdigest()
        items: dict[str, dict[str, Any]] = {
            "tea": {"description": "Grün.\n\n緑茶", "category": "Thé", **name},
            "Shirt-S": {"group": "Shirt", "option": "S", "tax": "2.6"},
            "shirt-m": {"group": "Shirt", "option": "M"},
            "CH 1042/b": {"picture": "https://shop.example/chair.jpg"},
            "secret": {"hidden": True},
            "removed": {},
        }
        for number, (item, more) in enumerate(items.items(), 1):
            basics = {"item": item, "name": item.title(), "price": 450 * number}
            self._call("operator", "put_item", **basics, stock=500, **more)
        self._call("operator", "remove_item", item="removed")

    def _order(self, user: str, state: str, *, paid: bool = False, **terms: Any) -> str:
        self._fill_cart(user, "tea", "Shirt-S")
        question = {
            "as": user,
            "call": "checkout",
            "args": {**self.record.terms, **terms},
            "key": state,
        }
        order = self.record.send(self._shop, question)["ok"]
        self._repeatable.append(question)
        self.record.orders[state] = order["id"]
        if paid:
            payment = {"amount": order["total"], "reference": f"for {state}"}
            self._call("provider", "confirm_payment", order=order["id"], **payment)
        return str(order["id"])

    def _fill_cart(self, user: str, *items: str) -> None:
        for item in items:
            self._call(user, "add_to_cart", item=item, quantity=2)

    def leave_unpaid(self) -> None:
        """Place an order that will expire, and whose webhook will fail."""
        self._order("ann", "expired")
        self._wait_for_webhook("failing_since")
        self._repeatable.clear()  # Idempotency keys expire after a day.

    def _wait_for_webhook(self, field: str) -> None:
        def reached() -> bool:
            receivers = self._call("operator", "list_receivers")["receivers"]
            found = {each["name"] for each in receivers if each[field]}
            return "webhook:books" in found

        eventually(reached, f"the webhook has {field}")

    def _wait_for_expiry(self) -> None:
        expired = {"order": self.record.orders["expired"]}
        eventually(
            lambda: self._call("ann", "get_order", **expired)["status"] == "cancelled",
            "the unpaid order expires",
        )

    def sell(self) -> None:
        """Bring an order into each state. The first order must be overdue by now."""
        self._wait_for_webhook("stopped")
        self._wait_for_expiry()
        ann, bob, coco, zoe, clerk, leaver = USERS
        self._order(ann, "unpaid")
        self._order("guest", "of a guest", paid=True)
        self._order(bob, "placed", paid=True)
        packed = self._order(coco, "packed", paid=True)
        self._call(clerk, "mark_order", order=packed, delivery="packed")
        for user, state in ((zoe, "shipped"), (ann, "returned"), (leaver, "anonymous")):
            order = self._order(user, state, paid=True)
            parcel = {
                "delivery": "shipped",
                "tracking": f"T-{state}",
                "note": "By post",
            }
            self._call(clerk, "mark_order", order=order, **parcel)
        returned = self.record.orders["returned"]
        self._call(clerk, "cancel_order", order=returned, returned=True)
        self._call(bob, "cancel_order", order=self._order(bob, "cancelled"))
        due = self._order(coco, "refund due", paid=True)
        self._call(clerk, "cancel_order", order=due, restock=False, reason="Broken")
        refunded = self._order(zoe, "refunded", paid=True)
        self._call(clerk, "cancel_order", order=refunded)
        self._call("provider", "confirm_refund", order=refunded, note="By transfer")
        self._call(leaver, "delete_account", password=self.record.passwords.pop(leaver))

    def leave_loose_ends(self) -> None:
        """Leave full carts, a failed checkout, a password reset and half an import."""
        self._fill_cart("guest", "shirt-m")
        self._fill_cart("ann", "CH 1042/b", "tea")
        refused = {**self.record.terms, "expected_total": 1}
        question = {"as": "ann", "call": "checkout", "args": refused, "key": "cheap"}
        assert "error" in self.record.send(self._shop, question)
        self._repeatable.append(question)
        reset = self._call("operator", "create_reset", user="ann")
        self.record.reset_token = reset["token"]
        self._call("clerk", "stage_items", batch="half", part=0, items=[STAGED_ITEM])
        self.record.events = self._count_events()
        self.record.wait_for_notifications(self._shop)

    def _count_events(self) -> int:
        """Wait until the feed has each order's last change; return its length."""
        orders = self._call("operator", "find_orders")["orders"]
        count = sum(1 + len(order["changes"]) for order in orders)
        eventually(lambda: len(self.record.feed(self._shop)) == count, "a whole feed")
        return count

    def begin_checkouts(self) -> None:
        """Begin a checkout on each shard, in a shop where no checkout finishes.

        The one on s2 is refused, so that the order of events is always the same.
        """
        for shard, more in (("s1", {}), ("s2", {"expected_total": 1})):
            user = next(
                user
                for user in reversed(self.record.passwords)
                if self._shards.get(user) == shard
            )
            self._fill_cart(user, "tea")
            args = {**self._choose_pending_terms(user), **more}
            session = self.record.sessions[user]
            with LineClient(self._shop.cluster.balancers[0]) as line:
                line.request("checkout", args, session=session, key="cut off")
                assert line.receive()["error"]["code"] == "timeout"
            self.record.pending.append(self._call(user, "get_cart")["pending"])
            question = {"as": user, "call": "checkout", "args": args, "key": "cut off"}
            # A repeated checkout waits for its decision, so it is sent first.
            self._repeatable.insert(0, question)
        assert all(self.record.pending)
        self.record.events += 1

    def _choose_pending_terms(self, user: str) -> dict[str, Any]:
        """Return the arguments of a user's checkout that is to be cut off."""
        return self.record.terms

    def questions(self) -> list[dict[str, Any]]:
        """Return requests that change nothing and together read the whole shop."""
        calls: list[tuple[str, str, dict[str, Any]]] = [
            ("", "get_inventory", {}),
            ("", "get_item", {"item": "tea"}),
            ("", "get_item", {"item": "secret"}),
            ("clerk", "get_inventory", {"all": True}),
            ("clerk", "list_items", {}),
            ("clerk", "find_orders", {}),
            ("clerk", "find_orders", {"text": "zurich"}),
            ("clerk", "find_orders", {"refund": True}),
            ("clerk", "find_orders", {"status": "unpaid"}),
            ("provider", "list_order_events", {"limit": 1000}),
            ("gone", "find_orders", {}),
            ("leaver", "whoami", {}),
            ("operator", "get_account", {"user": "leaver"}),
            ("operator", "list_tokens", {}),
            ("operator", "list_staff", {}),
            ("operator", "list_receivers", {}),
            ("", "create_account", {"username": "coco", "password": PASSWORD}),
        ]
        for user in (*sorted(self.record.passwords.keys() - {"operator"}), "guest"):
            for call in ("whoami", "get_account", "get_cart", "list_orders"):
                calls.append((user, call, {}))
        for order in self.record.orders.values():
            calls.append(("provider", "get_order", {"order": order}))
        asked = [{"as": user, "call": call, "args": args} for user, call, args in calls]
        return [*self._repeatable, *asked]
