"""An upgrade neither repeats nor loses the owner's mails, and mails no old order."""

from __future__ import annotations

from tests.released import BEFORE_V13
from tests.released.rollout import PASSWORD, SETTINGS, Rollout
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.mail import BOB, engine, mail_section, smtp

__all__ = ["engine", "smtp"]

TRANSFER = {"id": "bank_transfer", "instructions": "IBAN"}


def test_mails_about_bank_transfers(tmp_path, engine, smtp):
    groups = {"lb": 3} if engine else {"lb": 3, "s1": 3, "it": 3}
    extra = f"{SETTINGS}{mail_section(smtp.port)}owner = owner@shop.test\n"
    orders = []

    def count(title, order):
        subjects = [mail.message["Subject"] for mail in list(smtp.received)]
        return sum(each.endswith(title % order["number"]) for each in subjects)

    def as_operator(call, **args):
        with RetryingClient("operator", cluster.balancers, PASSWORD) as operator:
            operator.log_in()
            return operator.call(call, args)

    def is_all_sent():
        receivers = as_operator("list_receivers")["receivers"]
        return not any(each["waiting"] for each in receivers)

    def place_order():
        with RetryingClient("", cluster.balancers) as guest:
            guest.session = guest.call("create_guest")["session"]
            guest.call("add_to_cart", {"item": "A", "quantity": 1})
            contact = {"email": BOB}
            terms = {"contact": contact, "payment_method": "bank_transfer"}
            orders.append(order := guest.call("checkout", terms))
        eventually(lambda: count("pay for your order %s", order), "the request to pay")
        eventually(is_all_sent, "all mails are sent")

    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, extra=extra
    ) as cluster:
        rollout = Rollout(cluster, BEFORE_V13)
        as_operator("change_settings", expected_version=0, payment_methods=[TRANSFER])
        place_order()
        for host in range(len(cluster.balancers)):
            rollout.replace(host)
            place_order()
        for order in orders:
            payment = {"amount": order["total"], "reference": order["id"]}
            as_operator("confirm_payment", order=order["id"], **payment)
        eventually(lambda: all(count("New order %s", o) for o in orders), "her mails")
        eventually(is_all_sent, "all mails are sent")
        cluster.stop()

    before, *during, after = [count("Order %s awaits payment", o) for o in orders]
    assert (before, after) == (0, 1)
    assert set(during) <= {0, 1}  # It depends on the release of the leader.
    for title in ("pay for your order %s", "New order %s"):
        assert [count(title, order) for order in orders] == [1] * len(orders)
