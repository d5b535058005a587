"""An order that an older release has shipped can review its products."""

from __future__ import annotations

from tests.released import BEFORE_V13
from tests.released.rollout import PASSWORD, SETTINGS, Rollout
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.mail import BOB, engine

__all__ = ["engine"]


def test_review_after_an_upgrade(tmp_path, engine):
    groups = {"lb": 3} if engine else {"lb": 3, "s1": 3, "it": 3}

    def as_operator(call, **args):
        with RetryingClient("operator", cluster.balancers, PASSWORD) as operator:
            operator.log_in()
            return operator.call(call, args)

    def rating():
        return as_operator("get_product_ratings", items=["B"])["ratings"].get("B")

    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, extra=SETTINGS
    ) as cluster:
        rollout = Rollout(cluster, BEFORE_V13)
        for item in "AB":
            as_operator("change_item", item=item, group="Letter", option=item)
        with RetryingClient("", cluster.balancers) as guest:
            guest.session = guest.call("create_guest")["session"]
            guest.call("add_to_cart", {"item": "A", "quantity": 1})
            order = guest.call("checkout", {"contact": {"email": BOB}})
        paid = {"amount": order["total"], "reference": "bank"}
        as_operator("confirm_payment", order=order["id"], **paid)
        as_operator("mark_order", order=order["id"], delivery="shipped")
        for host in range(len(cluster.balancers)):
            rollout.replace(host)
            assert as_operator("export_guest", email=BOB)["orders"]
        cluster.wait_until_upgraded()

        as_operator("change_settings", expected_version=0, product_reviews=True)
        link = {"order": order["id"], "access_key": order["access_key"]}
        review = as_operator("submit_product_review", **link, item="A", rating=2)
        as_operator("change_product_review", review=review["id"], status="published")
        assert rating() == {"count": 1, "average": 2, "imported": 0}

        as_operator("erase_guest", email=BOB)
        cluster.stop()
        cluster.start_all()  # A new leader makes its first pass at once.
        eventually(lambda: rating() is None, "the review is erased")
        cluster.stop()
