"""Archive the shops of format versions 3 to 5.

``python -m tests.released.stored.early 0.2.0 0.3.0 0.4.0`` needs the commits
``a980fd2``, ``0dd058b`` and ``779e029`` as the source archives of those releases.
"""

from __future__ import annotations

import copy
import re
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from typing_extensions import override

from tests.postgres import server as postgresql
from tests.released.stored.__main__ import (
    DAYS_AGO,
    keep,
    write_changed_rows,
    write_restored,
)
from tests.released.stored.history import History
from tests.released.stored.record import Record
from tests.released.stored.releases import FORMATS, write_archive
from tests.released.stored.shop import Shop, shop_in

ITEMS = {
    "tea": "Grüner Tee 緑茶",
    "Shirt-S": "Shirt",
    "shirt-m": "Shirt",
    "removed": "x",
}


class Version3(History):
    """Uses accounts, the versions of carts, and changes of single fields."""

    def _open_accounts(self) -> None:
        self.record.log_in(self._shop)
        for number, (item, name) in enumerate(ITEMS.items(), 1):
            self._call(
                "operator",
                "put_item",
                item=item,
                name=name,
                price=450 * number,
                stock=500,
            )
        self._call("operator", "remove_item", item="removed")
        self._call("operator", "change_item", item="tea", price=475)
        self._call("operator", "change_item", item="Shirt-S", name="Shirt, small")
        self._call("operator", "update_inventory", item="shirt-m", quantity_change=-7)
        for user in ("ann", "bob"):
            self._register(user)
        while self._shop.server is None and len(set(self._shards.values())) < 2:
            self._register(f"user{len(self._shards)}")

    @override
    def open_shop(self) -> None:
        self.record.terms = {}
        self._open_accounts()

    @override
    def leave_unpaid(self) -> None:
        self._order("ann", "old")
        self._repeatable.clear()

    @override
    def sell(self) -> None:
        for user in self._shards:
            self._order(user, f"of {user}")

    def _refuse(self, user: str, key: str, code: str, **args: Any) -> None:
        args = {**self.record.terms, **args}
        question = {"as": user, "call": "checkout", "args": args, "key": key}
        assert self.record.send(self._shop, question)["error"]["code"] == code
        self._repeatable.append(question)

    @override
    def leave_loose_ends(self) -> None:
        """Leave full carts, and checkouts that were refused for each reason."""
        self._fill_cart("ann", "tea")
        seen = self._call("ann", "get_cart")["version"]
        args = {**self.record.terms, "version": seen}
        question = {"as": "ann", "call": "checkout", "args": args, "key": "as seen"}
        self.record.orders["as seen"] = self.record.send(self._shop, question)["ok"][
            "id"
        ]
        self._repeatable.append(question)
        self._fill_cart("ann", "shirt-m")
        self._refuse("ann", "stale", "cart_changed", version=seen)
        self._refuse("ann", "cheap", "price_changed", expected_total=1)
        self._call("operator", "put_item", item="rare", name="Rare", price=5, stock=1)
        self._fill_cart("bob", "rare")
        self._refuse("bob", "many", "out_of_stock")

    @override
    def questions(self) -> list[dict[str, Any]]:
        calls = [("", "get_inventory")]
        calls += [
            (u, c) for u in self._shards for c in ("whoami", "get_cart", "list_orders")
        ]
        asked = [{"as": user, "call": call, "args": {}} for user, call in calls]
        return [*self._repeatable, *asked]


class Version4(Version3):
    """Also uses fulfilment and API tokens."""

    @override
    def open_shop(self) -> None:
        self._open_accounts()
        for name, rights in (
            ("provider", ["orders", "payments"]),
            ("clerk", ["orders"]),
            ("gone", ["orders"]),
        ):
            token = self._call("operator", "create_token", name=name, rights=rights)
            self.record.sessions[name] = token["token"]
        self._call("operator", "remove_token", name="gone")

    @override
    def leave_unpaid(self) -> None:
        self._order("ann", "expired")
        self._repeatable.clear()

    @override
    def sell(self) -> None:
        self._wait_for_expiry()
        super().sell()
        self._order("ann", "unpaid")
        self._order("bob", "placed", paid=True)
        packed = self._order("bob", "packed", paid=True)
        self._call("clerk", "mark_order", order=packed, delivery="packed")
        for state in ("shipped", "returned"):
            order = self._order("ann", state, paid=True)
            parcel = {
                "delivery": "shipped",
                "tracking": f"T-{state}",
                "note": "By post",
            }
            self._call("clerk", "mark_order", order=order, **parcel)
        self._call("clerk", "cancel_order", order=order)
        self._call("bob", "cancel_order", order=self._order("bob", "cancelled"))
        due = self._order("ann", "refund due", paid=True)
        self._call("clerk", "cancel_order", order=due, restock=False, reason="Broken")
        refunded = self._order("bob", "refunded", paid=True)
        self._call("clerk", "cancel_order", order=refunded)
        self._call("provider", "confirm_refund", order=refunded, note="By transfer")

    @override
    def leave_loose_ends(self) -> None:
        super().leave_loose_ends()
        self.record.events = self._count_events()

    @override
    def questions(self) -> list[dict[str, Any]]:
        calls: list[tuple[str, str, dict[str, Any]]] = [
            ("clerk", "find_orders", {}),
            ("clerk", "find_orders", {"refund": True}),
            ("clerk", "find_orders", {"status": "unpaid"}),
            ("provider", "list_order_events", {"limit": 1000}),
            ("gone", "find_orders", {}),
            ("operator", "list_tokens", {}),
        ]
        calls += [
            ("provider", "get_order", {"order": o}) for o in self.record.orders.values()
        ]
        asked = [{"as": user, "call": call, "args": args} for user, call, args in calls]
        return [*super().questions(), *asked]


def fill(shop: Shop) -> Any:
    shop.use_release()
    shop.set_clock(shop.now() - DAYS_AGO * 86_400)
    shop.start()
    assert f"cartnet {shop.release}," in shop.cluster.out("all")
    history = {3: Version3, 4: Version4, 5: History}[shop.format](shop)
    history.open_shop()
    history.leave_unpaid()
    shop.cluster.stop()
    shop.set_clock(shop.now() + DAYS_AGO * 86_400)
    shop.start()
    if shop.server is None:
        shop.cluster.admin_command("kill it2")
    history.sell()
    history.leave_loose_ends()
    return history


def write_early(folder: Path, release: str) -> None:
    kept = folder / "kept"
    kept.mkdir()
    backed_up: Record | None = None
    with shop_in(folder / "replicas", release) as shop:
        history = fill(shop)
        if shop.format >= 5:
            (kept / "backup").mkdir()
            shop.tool(
                "backup", "--with-credentials", str(kept / "backup" / "shop.backup")
            )
            backed_up = copy.deepcopy(history.record)
            backed_up.stopped_at = shop.now()
            backed_up.questions = [q for q in history.questions() if q["as"] != "guest"]
        shop.cluster.stop()
        keep(shop, history, kept / "replicas")
    if backed_up is not None:
        with shop_in(folder / "backup", release, restored=True) as shop:
            write_restored(shop, backed_up, kept / "backup")
    if FORMATS[release] >= 3:
        with (
            postgresql.running() as server,
            shop_in(folder / "database", release, server) as shop,
        ):
            history = fill(shop)
            shop.cluster.stop()
            dump = server.run("pg_dump", *server.target, "--no-owner", shop.database)
            (shop.cluster.folder / "db").mkdir(exist_ok=True)
            keep(shop, history, kept / "postgresql")
            dump = re.sub(r"(?m)^\\(un)?restrict .*\n", "", dump)
            (kept / "postgresql" / "dump.sql").write_text(dump, "utf-8")
    write_archive(f"shop-{release}", kept)
    write_changed_rows(folder / "reopened", release)


if __name__ == "__main__":
    for each in sys.argv[1:]:
        with TemporaryDirectory() as temporary:
            write_early(Path(temporary), each)
