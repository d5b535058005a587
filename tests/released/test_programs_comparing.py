"""The comparison reports breaking changes and ignores additions."""

from __future__ import annotations

from typing import Any

from twisted.trial.unittest import SynchronousTestCase

from tests.released.comparison import differences, plain

CART = {
    "version": 3,
    "items": [{"item": "A", "quantity": 2, "price": 100}],
    "total": 200,
    "pending": None,
}
LIST = "s1r0  127.0.0.1:5005  alive  leader  term=1\ns1r1  127.0.0.1:5006  dead   -\n"


class ComparingTests(SynchronousTestCase):
    """Comparing a release's response with today's."""

    def found(self, released: Any, today: Any, request: str = "") -> list[str]:
        """Return the paths at which the two responses differ."""
        pair = plain(released, {}), plain(today, {})
        return [each.at for each in differences(request, *pair)]

    def test_fields(self) -> None:
        """Fields may be added, but not removed or changed in value or type."""
        self.assertEqual(self.found(CART, CART | {"discount": 0}), [])
        less = {name: part for name, part in CART.items() if name != "pending"}
        self.assertEqual(self.found(CART, less), ["pending"])
        self.assertEqual(self.found(CART, CART | {"total": 201}), ["total"])
        self.assertEqual(self.found(CART, CART | {"total": 200.0}), ["total"])
        self.assertEqual(self.found(CART, CART | {"total": None}), ["total"])
        self.assertEqual(self.found(CART, CART | {"items": []}), ["items"])
        free = [CART["items"][0] | {"price": 0}]
        self.assertEqual(self.found(CART, CART | {"items": free}), ["items.0.price"])

    def test_what_varies(self) -> None:
        """Fields that vary between runs are compared only by type."""
        self.assertEqual(self.found(CART, CART | {"version": 4}), [])
        self.assertEqual(self.found(CART, CART | {"version": "4"}), ["version"])
        quick, idle = {"write_p50_ms": 2.5}, {"write_p50_ms": None}
        self.assertEqual(self.found(quick, idle) + self.found(idle, quick), [])
        token = "s1.W-rkd-j49jQ-LG0onhmXZkpuxoOm7jdH-bXsxj3Pb-k"
        other = "s1.21tDYOXOKUGr0s4aCPH4Rd0c7Rmj9vqZJHqUtORwzHU"
        self.assertEqual(self.found({"session": token}, {"session": other}), [])
        self.assertEqual(self.found({"session": token}, {"session": ""}), ["session"])

    def test_names(self) -> None:
        """A saved order id gets its own placeholder, unlike other order ids."""
        names = {"order": "988b87e76cea0151-18"}
        self.assertEqual(plain("988b87e76cea0151-18", names), "{order}")
        self.assertEqual(plain("988b87e76cea0151-19", names), "ORDER")

    def test_lines(self) -> None:
        """Lines may be added anywhere, and columns at the end of a line."""
        more = (
            LIST.replace("term=1", "term=2 load=7") + "s1r2  127.0.0.1:5007  dead  -\n"
        )
        self.assertEqual(self.found({"reply": LIST}, {"reply": more}), [])
        for old, new in (("alive", "up"), ("s1r1", "s1r3"), ("leader  term", "term")):
            other = LIST.replace(old, new)
            self.assertEqual(self.found({"reply": LIST}, {"reply": other}), ["reply"])

    def test_sentences(self) -> None:
        """Messages and help may tell of more, and leave nothing out."""
        old = {"message": "a request has no field x; it has: id, call, args"}
        new = {"message": "a request has no field x; it has: id, call, trace, args."}
        self.assertEqual(self.found(old, new), [])
        self.assertEqual(self.found(new, old), ["message"])
        old, new = {"out": "[--rows N]\n"}, {"out": "[--all]\n  [--rows\n  N]\n"}
        self.assertEqual(self.found(old, new, "$ cartnet databases --help"), [])
        self.assertEqual(self.found(new, old, "$ cartnet databases --help"), ["out"])
