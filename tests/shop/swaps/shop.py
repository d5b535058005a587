"""A shop in memory that sells shirts in several sizes, and the steps of its tests."""

from itertools import count

import msgspec
from twisted.internet.defer import Deferred

from cartnet.replication.rpc.requests import Request
from cartnet.shop.swaps.rules import pending
from tests.shop.accounting import assert_conserved
from tests.shop.books.bookshop import Bookshop
from tests.shop.market import Market

SIZES = ("S", "M", "L", "XL")
STOCK = 20
TEXT_FIELD = {"label": "Name", "max_length": 10, "required": False}


def units(item="M", quantity=1, to="L", **more):
    return {"item": item, "quantity": quantity, "to": to, **more}


def quantities(order):
    return {line["item"]: line["quantity"] for line in order["lines"]}


def kinds(order):
    return [change["what"] for change in order["changes"]]


class SwapSteps(Market):
    """Makes a shop sell shirts in the ``SIZES``, each for 19.99."""

    def __init__(self, *args, **options):
        super().__init__(*args, **options)
        self._keys = count()
        for size in SIZES:
            self.put(size)

    def put(self, item, **fields):
        shirt = {"name": f"Shirt {item}", "price": 1999, "stock": STOCK}
        self.staff("put_item", item=item, **shirt | fields)

    def get(self, order):
        return self.staff("get_order", order=order["id"])

    def swap(self, order, *swaps, session=None, key=None, **args):
        """Swap some units of an order, by default one M for an L."""
        args |= {"order": order["id"], "swaps": swaps or [units()]}
        key = key or f"swap-{next(self._keys)}"
        return self.ask("swap_items", session or self.operator, key=key, **args)

    def delete_ada(self):
        args = {"username": "ada", "password": "correct horse"}
        login = self.wait(self.shards["s1"].call("login", args, resend=True))
        session = msgspec.json.decode(login)["session"]
        self.ask("delete_account", session, password=args["password"])

    def sold(self):
        """Return the units of each size that have left the stock."""
        sold = {size: STOCK - self.stock(size) for size in SIZES}
        return {size: number for size, number in sold.items() if number}

    def start(self, call, session=None, key=None, **args):
        """Send a call, and return a list to which its result or failure is added."""
        encoded = msgspec.Raw(msgspec.json.encode(args))
        request = Request(1, call, encoded, session or self.operator, key)
        results = []
        response: Deferred[object] = self.router.call(request, self.caller)
        response.addBoth(results.append)
        return results

    def begin_swap(self, order, key="pending", swaps=None):
        """Begin a swap, which stays pending until :meth:`resume`."""
        self.run(2)
        self.groups["it"].holds = True
        self.start("swap_items", key=key, order=order["id"], swaps=swaps or [units()])
        self.run(0.2)
        assert self.pending_swaps()

    def resume(self, group="it", seconds=3):
        self.groups[group].holds = False
        self.groups[group].commit()
        self.run(seconds)

    def dump(self, group):
        """Return all rows of a group's tables as text."""
        (member,) = self.groups[group].members.values()
        cursor = member.cursor
        cursor.execute("SELECT name FROM sqlite_master WHERE type = 'table'")
        tables = [name for (name,) in cursor.fetchall()]
        return str([cursor.execute(f"SELECT * FROM {t}").fetchall() for t in tables])

    def pending_swaps(self):
        return self.groups["s1"].query(pending)

    def stop(self):
        assert_conserved(self.groups["it"].members["it0"].cursor)
        super().stop()


class ShirtShop(SwapSteps, Bookshop):
    """Sells shirts, mugs and books, to be paid by transfer."""

    def paid(self, units=None, **args):
        return self.pay(self.buy(units=units or {"M": 1}, **args))
