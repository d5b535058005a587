"""A token of release 0.9.0 gets one warning, although hosts are upgraded one by one."""

from __future__ import annotations

from tests.released.rollout import PASSWORD, SETTINGS, Rollout
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.mail import engine, mail_section, smtp

__all__ = ["engine", "smtp"]

WARNING = 'The API token "erp" expires on'


def test_one_warning_for_the_token_in_use(tmp_path, engine, smtp):
    groups = {"lb": 3} if engine else {"lb": 3, "s1": 3, "it": 3}
    extra = f"{SETTINGS}{mail_section(smtp.port)}[alerts]\nmail = owner@shop.test\n"

    def mailed():
        return "".join(mail.body() for mail in list(smtp.received))

    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, extra=extra
    ) as cluster:
        rollout = Rollout(cluster, "0.9.0")
        with RetryingClient("operator", cluster.balancers, PASSWORD) as operator:
            operator.log_in()
            for name in ("unused", "erp"):
                args = {"name": name, "rights": ["orders"], "days": 29}
                token = operator.call("create_token", args)["token"]
        for host, balancer in enumerate(cluster.balancers):
            rollout.replace(host)
            with RetryingClient("", [balancer]) as program:
                program.session = token
                program.call("find_orders")
        eventually(lambda: WARNING in mailed(), "the warning")

        with RetryingClient("operator", cluster.balancers, PASSWORD) as operator:
            operator.log_in()
            tokens = operator.call("list_tokens")["tokens"]
        assert [each["name"] for each in tokens if each.get("expiring")] == ["erp"]
        cluster.stop()

    assert mailed().count("expires on") == 1
