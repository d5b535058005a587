"""Steps and queries that tests of card payments share."""

SEND = "POST /v1/refunds"


def bank(shop, action, payment, *args):
    getattr(shop.account, action)(payment, *args)
    shop.deliver()
    shop.run(3)


def to_pack(shop):
    found = shop.staff("find_orders", status="placed", delivery="open")["orders"]
    assert shop.staff("get_overview")["to_pack"] == len(found)
    return [order["id"] for order in found]


def documents(shop, order):
    return [each["kind"] for each in shop.get(order)["documents"]]


def mark(shop, order):
    refund = shop.get(order)["refunds"][0]["id"]
    return shop.staff("confirm_refund", order=order, refund=refund, not_owed=True)


def start_refund(shop, payment, amount=None):
    shop.account.refund_status = "pending"
    bank(shop, "refund", payment, amount)
    return [*shop.account.refunds][-1]


def choose(shop, method):
    shop.change(stripe_methods="dashboard")
    shop.job.on_elected()
    order, page = shop.start(contact={"email": "ada@example.org"})
    shop.account.pay(page, method)
    shop.deliver()
    return order, page


def action(shop, order):
    return shop.ask("get_order", shop.ada, order=order).get("payment_action")
