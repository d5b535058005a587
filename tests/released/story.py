"""The customers' and operator's actions that filled release 0.1.0's stored files."""

from __future__ import annotations

import itertools
from typing import Any, Final

from tests.released.files import responses_to, send_with_retry
from tests.system.clusters import ProcessCluster
from tests.system.customers import PASSWORD
from tests.system.line_clients import LineClient

USERNAMES: Final = {
    "ann": "ann",
    "Bob.Smith": "bob.smith",
    "Stra\N{LATIN SMALL LETTER SHARP S}e": "strasse",
    "\N{LATIN SMALL LIGATURE FI}nn": "finn",
    "\N{KELVIN SIGN}elvin": "kelvin",
    "louis-\N{ROMAN NUMERAL TWELVE}": "louis-xii",
    "\N{FULLWIDTH LATIN CAPITAL LETTER Y}uki_7": "yuki_7",
    "\N{CIRCLED LATIN SMALL LETTER Z}oe": "zoe",
    "H\N{SUBSCRIPT TWO}O": "h2o",
    "\N{LATIN SMALL LETTER LONG S}am": "sam",
    "MIX.Ed-\N{FULLWIDTH DIGIT NINE}": "mix.ed-9",
    "x": "x",
    "o" * 64: "o" * 64,
    "Last_One": "last_one",
}
"""Each username as typed, and its form after NFKC normalisation and case folding."""

USERS_PER_SHARD: Final = 4
"""The number of users needed on each shard."""


class Story:
    """Shops in a cluster as several users, and records every request.

    All writes have idempotency keys, so the requests can be replayed without effect.

    :ivar requests: each request, with the group whose leader receives it.
    :ivar users: the typed name and the session of each user, by shard.
    """

    def __init__(self, cluster: ProcessCluster) -> None:
        self.requests: list[tuple[str, dict[str, Any]]] = []
        self.users: dict[str, list[tuple[str, str]]] = {"s1": [], "s2": []}
        self._cluster = cluster
        self._keys = (f"key {n}" for n in itertools.count())

    def send(
        self,
        call: str,
        args: dict[str, Any] | None = None,
        *,
        group: str = "lb",
        refused: str | None = None,
        **fields: Any,
    ) -> dict[str, Any]:
        """Send and record a request. Expect the error code ``refused``, or success."""
        request = {"call": call, "args": args or {}, **fields}
        self.requests.append((group, request))
        leader = self._cluster.wait_for_leader(group)
        response = send_with_retry(self._cluster.addresses[leader], request)
        assert response.get("error", {}).get("code") == refused, (request, response)
        found: dict[str, Any] = response.get("ok") or response.get("event") or {}
        return found

    def write(
        self,
        session: str,
        call: str,
        *,
        key: str | None = None,
        refused: str | None = None,
        **args: Any,
    ) -> dict[str, Any]:
        """Send a write, with a new idempotency key unless one is given."""
        key = key or next(self._keys)
        return self.send(call, args, refused=refused, session=session, key=key)

    def log_in(self, typed: str, password: str = PASSWORD) -> str:
        account = {"username": typed, "password": password}
        session: str = self.send("login", account)["session"]
        return session

    # --- The users' actions ----------------------------------------------------------

    def register(self) -> None:
        """Create accounts until both shards have enough users."""
        for typed, username in USERNAMES.items():
            account = {"username": typed, "password": PASSWORD}
            created = self.send("create_account", account, key="mine")
            assert created["user"] == username, created
            self.users[created["shard"]].append((typed, self.log_in(typed)))
            if all(len(users) >= USERS_PER_SHARD for users in self.users.values()):
                break
        else:
            raise AssertionError("nearly all users are on one shard: run it again")
        self.send("create_account", account, key="other", refused="username_taken")

    def shop(self, shard: str) -> None:
        """Let a shard's first four users shop, each in a different way."""
        regular, picky, collector, newcomer, *_ = self.users[shard]
        self._order_often(regular[1])
        self._provoke_errors(picky[1])
        self._use_three_devices(*collector)
        self.write(newcomer[1], "add_to_cart", item="cup-glass", quantity=6)
        self.write(newcomer[1], "remove_from_cart", item="cup-glass")
        self.write(newcomer[1], "checkout", refused="empty_cart")

    def _order_often(self, session: str) -> None:
        for n, item in enumerate(("tea-thai", "tea-mint", "cup-rocket", "gift-free")):
            for quantity in (1, 2):
                self.write(session, "add_to_cart", item=item, quantity=quantity)
                cart = self.write(
                    session, "add_to_cart", item="tea-chai", quantity=n + 1
                )
                self.write(session, "checkout", expected_total=cart["total"])

    def _provoke_errors(self, session: str) -> None:
        """Provoke several errors, and end with a cart that could be checked out."""
        self.write(session, "add_to_cart", item="pot-kyusu", quantity=7, key="pots")
        self.write(session, "add_to_cart", item="tea-sencha", quantity=1)
        self.write(session, "checkout", refused="out_of_stock")
        self.write(session, "set_quantity", item="pot-kyusu", quantity=1)
        self.write(session, "checkout", expected_total=1, refused="price_changed")
        self.write(
            session, "add_to_cart", item="nothing", quantity=1, refused="not_found"
        )
        other = {"item": "pot-kyusu", "quantity": 8}
        self.write(session, "add_to_cart", **other, key="pots", refused="conflict")

    def _use_three_devices(self, typed: str, session: str) -> None:
        """Log in three times, and log out of the third session."""
        self.write(session, "add_to_cart", item="poster-old", quantity=2)
        self.write(self.log_in(typed), "add_to_cart", item="cake-crepe", quantity=1)
        third = self.log_in(typed)
        self.send("logout", session=third)
        self.send("whoami", session=third, refused="unauthenticated")

    def operate(self) -> None:
        """Change prices and stock, remove items, and add one of them again."""
        session = self.log_in("operator", self._cluster.operator_password())
        before = self.send("get_inventory")["revision"]
        changed = {"item": "cup-raku", "name": "楽茶碗 (黒)", "price": 19900}
        self.write(session, "put_item", **changed, stock=3)
        self.write(session, "update_inventory", item="tea-puer", quantity_change=-3)
        fewer = {"item": "tea-puer", "quantity_change": -6}
        self.write(session, "update_inventory", **fewer, refused="conflict")
        for item in ("poster-old", "poster-older", "tin-sold-out", "C"):
            self.write(session, "remove_item", item=item)
        self.write(session, "remove_item", item="C", refused="not_found")
        again = {"item": "tin-sold-out", "name": "Tin, again", "price": 1090}
        self.write(session, "put_item", **again, stock=7)
        self.send("watch_inventory", {"from_revision": before}, group="it")

    def begin_checkouts(self) -> list[str]:
        """Begin checkouts that cannot finish, and return the pending orders' ids.

        One of them, on ``s2``, expects a wrong price.
        """
        orders = []
        for shard, user, total in (("s1", 0, 2490), ("s2", 0, 1), ("s2", 3, 2490)):
            _, session = self.users[shard][user]
            self.write(session, "add_to_cart", item="tea-matcha", quantity=1)
            self.write(session, "add_to_cart", item="gift-free", quantity=5)
            args = {"expected_total": total}
            request = {"call": "checkout", "args": args, "session": session, "key": "!"}
            self.requests.append(("lb", request))
            with LineClient(self._cluster.balancers[0]) as line:
                line.request(**request)
                response = line.receive()
                assert response["error"]["code"] == "timeout", response
                orders.append(line.call("get_cart", session=session)["pending"])
        assert all(orders), orders
        return orders

    def read_everything(self) -> None:
        """Wait for the pending orders to be decided, then read all the shop's data."""
        # A repeated checkout waits for its decision, so send the checkouts first.
        self.requests.sort(key=lambda entry: entry[1]["call"] != "checkout")
        responses_to(self._cluster, self.requests)
        self.send("get_inventory")
        for _, session in itertools.chain(*self.users.values()):
            self.send("whoami", session=session)
            self.send("get_cart", session=session)
            self._read_orders(session)

    def _read_orders(self, session: str) -> None:
        """Read all pages of a user's orders, then each order of the last page."""
        args: dict[str, Any] = {"limit": 3}
        while True:
            page = self.send("list_orders", args, session=session)
            if page["next"] is None:
                break
            args = {"limit": 3, "before": page["next"]}
        for order in page["orders"]:
            self.send("get_order", {"order": order["id"]}, session=session)
