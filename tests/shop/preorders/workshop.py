"""A shop in memory that sells pre-orders and engravings."""

from itertools import count

import msgspec
import pytest

from cartnet.base.errors import ApiError
from cartnet.replication.rpc.requests import Request
from tests.shop.market import Market

DATE = "2099-03-01"
LATER = "2099-04-06"
FIELD = {"label": "Engraving", "max_length": 10, "required": True}
TRANSFER = {"id": "bank_transfer", "instructions": "Pay us.", "days": 7}


def texts(**units):
    return [{"text": text, "quantity": each} for text, each in units.items()]


def refusal(function, *args, **named):
    """Return the code and the reason, or else the field, with which a call fails."""
    with pytest.raises(ApiError) as caught:
        function(*args, **named)
    details = caught.value.details
    return caught.value.code, details.get("reason", details.get("field"))


class Workshop(Market):
    """Sells a pre-ordered vase and an engraved ring, to a customer on each shard."""

    def __init__(self):
        super().__init__()
        self._keys = count()
        self.ann, self.bob = self.log_in("s1", "ann"), self.log_in("s2", "bob")
        self.put("vase", preorder_date=DATE)
        self.put("ring", text_field=FIELD)

    def staff(self, call, **args):
        return self.ask(call, self.operator, key=f"k{next(self._keys)}", **args)

    def put(self, item, **fields):
        self.staff("put_item", item=item, name="Thing", price=1000, stock=50, **fields)
        self.run(1)

    def change(self, item, **fields):
        self.staff("change_items", items=[{"ids": [item], **fields}])
        self.run(1)

    def take_transfers(self):
        self.change_settings(currency="EUR", payment_methods=[TRANSFER])
        self.run(1)

    def add(self, text, quantity=1, item="ring", **args):
        args |= {"item": item, "quantity": quantity, "text": text}
        return self.ask("add_to_cart", self.ann, **args)

    def buy(self, session, **units):
        items = [{"item": item, "quantity": each} for item, each in units.items()]
        self.ask("merge_cart", session, items=items)
        return self.ask("checkout", session)["id"]

    def enter(self, email="ann@example.org", **units):
        """Enter an order as staff, and return its id."""
        lines = [{"item": item, "quantity": each} for item, each in units.items()]
        contact = {"contact": {"email": email}} if email else {}
        return self.staff("create_order", lines=lines, **contact)["id"]

    def holders(self, order):
        return self.staff("get_order", order=order).get("held_by", [])

    def begin(self, call, session, **args):
        """Send a call, and return its Deferred."""
        request = Request(1, call, msgspec.Raw(msgspec.json.encode(args)), session)
        result = self.router.call(request, self.caller)
        self.run(0.2)
        return result

    def tables_with(self, text):
        """Return the names of the tables, in any group, that contain a text."""

        def search(tables):
            def rows(sql):
                tables.cursor.execute(sql)
                return tables.cursor.fetchall()

            names = rows("SELECT name FROM sqlite_master WHERE type = 'table'")
            return [n for (n,) in names if text in str(rows(f"SELECT * FROM {n}"))]

        return {name for each in self.groups.values() for name in each.query(search)}
