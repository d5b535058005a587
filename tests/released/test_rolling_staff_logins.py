"""Around an upgrade from 0.12.0, the owner hears of staff's logins, and no others."""

from __future__ import annotations

from itertools import count

from tests.released import BEFORE_V14
from tests.released.rollout import PASSWORD, SETTINGS, Rollout
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.mail import engine, mail_section, smtp

__all__ = ["engine", "smtp"]


def test_only_changes_of_staff_are_mailed(tmp_path, engine, smtp):
    groups = {"lb": 3} if engine else {"lb": 3, "s1": 3, "it": 3}
    extra = f"{SETTINGS}{mail_section(smtp.port)}[alerts]\nmail = owner@shop.test\n"
    numbers = count()

    def mailed():
        return "".join(mail.body() for mail in list(smtp.received))

    def change_addresses(balancers):
        with RetryingClient("operator", balancers, PASSWORD) as operator:
            operator.log_in()
            for user in "eve", "ben":
                email = f"{user}{next(numbers)}@shop.test"
                operator.call("change_account", {"user": user, "email": email})

    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, extra=extra
    ) as cluster:
        rollout = Rollout(cluster, BEFORE_V14)
        with RetryingClient("operator", cluster.balancers, PASSWORD) as operator:
            for user in "eve", "ben":
                operator.call(
                    "create_account", {"username": user, "password": PASSWORD}
                )
            operator.log_in()
            operator.call("put_staff", {"user": "ben", "rights": ["orders"]})
        for host in range(len(cluster.balancers)):
            rollout.replace(host)
            for balancer in cluster.balancers:
                change_addresses([balancer])

        def is_reported():
            # The shard moves to the new format a moment after its last member starts.
            change_addresses(cluster.balancers)
            return 'The email address of "ben" was changed.' in mailed()

        eventually(is_reported, "the mail about Ben")
        cluster.stop()

    assert '"eve"' not in mailed()
    assert "could not be mailed" not in mailed()
