"""Tests for the staff's order search."""

from typing import Any

from cartnet.base.contact import Contact
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.checkout.results import CheckoutBegun
from cartnet.shop.orders import contacts
from cartnet.shop.orders.commands import CancelOrder, ConfirmPayment, MarkOrder
from cartnet.shop.orders.search import finder
from cartnet.shop.orders.search.criteria import OrderFilter
from tests.shop.order_index.callers import CALLERS, FOUND
from tests.shop.orders.cases import OrderCase


class SearchTests(OrderCase):
    def order(self, contact: Contact | None = None) -> CheckoutBegun:
        self.group.do(AddToCart(self.session, None, "A", 1))
        kept = None if contact is None else contacts.encode(contact)
        found_by = None if contact is None else contacts.search_text(contact)
        begun = self.group.do(
            BeginCheckout(self.session, None, None, contact=kept, found_by=found_by)
        )
        assert isinstance(begun, CheckoutBegun)
        self.finish(begun)
        return begun

    def find_all(self, **filters: Any) -> list[str]:
        """Return the ids of all matching orders, across all pages."""
        found: list[str] = []
        before = None
        while True:
            order_filter = OrderFilter(**filters, before=before)
            page = self.group.read(
                lambda tables, order_filter=order_filter: finder.find(
                    tables, order_filter, now=0
                )
            )
            found += [order.id for order in page.orders]
            before = page.next
            if before is None:
                return found

    def test_paging_lists_each_order_once(self) -> None:
        """Orders from the same second are each listed once, newest first."""
        ids = [self.order().order for _ in range(25)]

        self.assertEqual(self.find_all(limit=4), ids[::-1])
        self.assertEqual(self.find_all(limit=25), ids[::-1])

    def test_tracking_number_ignores_case(self) -> None:
        order = self.order().order
        self.group.do(MarkOrder(None, None, order, "shipped", "RR12ch", by="boss"))

        self.assertEqual(self.find_all(text="rr12CH"), [order])

    def test_search_by_text(self) -> None:
        """Any part of the contact details matches, ignoring case and accents."""
        order = self.order(
            Contact("Zoë Müller", "zoe@example.org", "Weg 5%\n8000 Zürich")
        ).order
        self.order(Contact("Bob", "b_b@example.org"))

        for text in ("muller", "MÜLLER", "zurich", "zoe@", "5%", f" {order} "):
            self.assertEqual(self.find_all(text=text), [order], text)
        mark = MarkOrder(None, None, order, "shipped", "99.00.1", by="operator")
        self.group.do(mark)
        self.group.do(ConfirmPayment(None, None, order, 200, "Ref 7", "operator"))
        for text in ("99.00.1", "Ref 7"):
            self.assertEqual(self.find_all(text=text), [order], text)
        self.assertEqual(len(self.find_all(text="ad")), 2)
        self.assertEqual(self.find_all(text="%b%"), [])
        self.assertEqual(self.find_all(text="'; DROP TABLE orders"), [])

    def test_words_match_in_any_order_and_spelling(self) -> None:
        ids = [self.order(each).order for each in CALLERS]

        for text, positions in FOUND.items():
            found = sorted(map(ids.index, self.find_all(text=text)))
            self.assertEqual(found, positions, text)
            self.assertEqual(self.find_all(text=text, exact=True), [], text)

    def test_word_does_not_match_a_username(self) -> None:
        """A guest's username is random, so it often has a house number's digits."""
        self.order(Contact("Zoë Müller"))

        self.assertEqual(len(self.find_all(text="ad")), 1)
        self.assertEqual(self.find_all(text="Müller ad"), [])

    def test_filter_by_state(self) -> None:
        """Each filter returns only the orders that match it."""
        packed, cancelled, fresh = (self.order().order for _ in "abc")
        self.group.do(MarkOrder(None, None, packed, "packed", by="operator"))
        self.group.do(CancelOrder(None, None, cancelled, by="operator"))
        pending = self.begin().order

        self.assertEqual(self.find_all(), [fresh, cancelled, packed])
        self.assertEqual(self.find_all(status="placed"), [fresh, packed])
        self.assertEqual(self.find_all(status="placed", delivery="open"), [fresh])
        self.assertEqual(self.find_all(delivery="packed"), [packed])
        self.assertEqual(self.find_all(status="cancelled"), [cancelled])
        self.assertEqual(self.find_all(status="pending"), [pending])
        self.assertEqual(self.find_all(user="bob"), [])

    def test_filter_by_time(self) -> None:
        """``since`` is inclusive and ``until`` is exclusive."""
        old = self.order().order
        self.group.time += 100
        new = self.order().order
        at = self.group.time + 5

        self.assertEqual(self.find_all(since=at), [new])
        self.assertEqual(self.find_all(until=at), [old])
