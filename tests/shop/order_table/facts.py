"""Describes the stock, money, documents and texts of a shop in short phrases."""

from collections import Counter

from tests.shop.order_table.shop import ITEMS


def money(cents):
    return f"{cents / 100:.2f}"


def describe_order(order):
    """Yield the facts about an order."""
    yield order["status"]
    if order.get("delivery", "open") != "open":
        yield order["delivery"]
    yield f"total {money(order['total'])}"
    if order.get("held_by"):
        yield "on hold"
    if "invoice_days" in order:
        yield "on invoice"
    if due_at := order.get("due_at"):
        yield f"due after {(due_at - order['placed_at']) // 86_400} days"
    if payment := order.get("payment"):
        yield f"paid {money(payment['amount'])}"
        if "matched_by" in payment:
            yield f"matched by {payment['matched_by']}"
    for refund in order.get("refunds", ()):
        yield f"refund {money(refund['amount'])} {refund['status']}"
    for dispute in order.get("disputes", ()):
        yield f"dispute {dispute['status']}"
    for document in order["documents"]:
        yield f"{document['kind'].replace('_', ' ')} {money(document['total'])}"
    for line in order["lines"]:
        for text in line.get("texts", ()):
            yield f"{text['quantity']} x '{text['text']}'"
    if address := order.get("address"):
        yield f"to {address['line1']}"
    if problem := order.get("exchange_problem"):
        yield f"marked {problem['reason']}"


class Snapshot:
    """The facts about a shop at one moment, once its background jobs are done."""

    def __init__(self, shop):
        shop.run(4)
        self.stock = {item: shop.stock(item) for item in ITEMS}
        found = shop.staff("find_orders")["orders"]
        self.orders = {each["id"]: shop.get(each["id"]) for each in reversed(found)}
        self.tax_rows = shop.staff("get_tax_report")["rows"]
        self.facts = {id_: Counter(describe_order(o)) for id_, o in self.orders.items()}
        for each in shop.staff("list_withdrawals")["withdrawals"]:
            is_verified = "verified" if each["verified"] else "unverified"
            self.facts[each["order"]][f"{is_verified} withdrawal"] += 1

    def describe_change(self, before, subject):
        """Describe what has changed since an earlier snapshot.

        The facts about the order ``subject`` come first, and a lost one starts with
        "no longer". A status that has given way to another is left out.
        """
        parts = []
        for id_ in sorted(self.facts, key=lambda each: each != subject):
            old, new = before.facts.get(id_, Counter()), self.facts[id_]
            lost = [each for each in old - new if each not in ("unpaid", "placed")]
            words = [*(new - old).elements(), *(f"no longer {each}" for each in lost)]
            name = "" if id_ == subject else "other order: " if old else "new order: "
            parts += [name + ", ".join(words)] if words else []
        for item, units in self.stock.items():
            if change := units - before.stock[item]:
                parts.append(f"{item} {change:+}")
        return "; ".join(parts) or "nothing changes"

    def check_books(self):
        """Check the rules that hold whatever has happened."""
        all_booked = 0
        for order in self.orders.values():
            paid = order.get("payment", {}).get("amount", 0)
            refunded = sum(refund["amount"] for refund in order.get("refunds", ()))
            signs = {"invoice": 1, "credit_note": -1}
            booked = sum(signs[d["kind"]] * d["total"] for d in order["documents"])
            all_booked += booked
            assert refunded <= paid, "more goes back than was paid"
            assert all(document["number"] for document in order["documents"])
            if order["status"] == "cancelled":
                assert (booked, refunded) == (0, paid)
            elif order["documents"]:
                assert booked == order["total"] - refunded
        assert sum(row["net"] + row["tax"] for row in self.tax_rows) == all_booked
