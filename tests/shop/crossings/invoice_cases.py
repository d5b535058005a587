"""An account's order on invoice, with an addition and an exchange, on both engines."""

from tests.shop.crossings.shop import BUYER, DAY, EMAIL, bags
from tests.shop.preorders.workshop import refusal
from tests.shop.staff_orders.entries import cancel, enter
from tests.shop.staff_orders.invoice_cases import found


class Supplies:
    """Subclasses provide the fixture ``shop``."""

    def test_each_debt_has_its_own_invoice_and_reminder(self, shop):
        first, added, free = shop.supply(shop.on_invoice(user="cafe"))
        shop.skip(15 * DAY)

        listed = shop.ask("list_orders", shop.session_of("cafe"))["orders"]
        assert [each["number"] for each in listed] == [3, 2, 1]
        assert found(shop, overdue=True) == {first["id"], added["id"]}
        for order, total in ((first, 6490), (added, 2000)):
            assert shop.books(order) == [("invoice", total)]
            shop.staff("resend_confirmation", order=order["id"], key=order["id"])
            assert f"Transfer €{total / 100:.2f}" in shop.mails(order)[-1]
        assert "Transfer" not in "".join(shop.mails(free))
        assert shop.stocks() == (8, 8)

    def test_erasure_waits_for_both_debts_and_leaves_only_invoices(self, shop):
        first, added, _ = shop.supply(shop.on_invoice(user="cafe"))
        shop.pay(first)
        assert shop.delete_cafe() == [added["id"]]
        assert EMAIL in shop.get(first)["contact"].values()

        shop.pay(added)

        assert shop.delete_cafe() == []
        assert shop.tables_with("Quill", EMAIL) == {"documents"}

    def test_goods_that_she_keeps_are_invoiced_and_leave_the_stock_once(self, shop):
        first, added, free = shop.supply(shop.on_invoice(user="cafe"))

        cancel(shop, first), cancel(shop, free)
        kept = [bags("kenya", Whole=1), bags("peru", Whole=1)]
        terms = {"invoice_days": 14, "handed_over": True, "replaces": True}
        copy = enter(shop, BUYER | terms, lines=kept, copied_from=first["id"])

        assert shop.books(first) == [("invoice", 6490), ("credit_note", 6490)]
        assert (shop.books(copy), copy["user"]) == ([("invoice", 4000)], "cafe")
        assert found(shop, owed_on_invoice=True) == {added["id"], copy["id"]}
        assert (found(shop, exchange_problem=True), shop.stocks()) == (set(), (9, 8))

    def test_added_preorder_falls_due_only_after_its_own_shipment(self, shop):
        shop.announce_launch()
        first = shop.on_invoice(bags("peru", Fine=1), user="cafe")
        added = shop.add_to(first, bags("kenya", Filter=1))
        shop.ship(first)
        assert refusal(shop.ship, added) == ("conflict", "held")

        shop.skip(30 * DAY)
        assert (found(shop, overdue=True), shop.books(added)) == ({first["id"]}, [])
        shop.receive("kenya")
        shop.ship(added)

        assert shop.get(added)["due_at"] == shop.now + 14 * DAY
        assert shop.books(added) == [("invoice", 2000)]
