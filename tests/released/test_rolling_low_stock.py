"""Turning on ``low_stock_mail`` shuts out the processes of release 0.12.0."""

from __future__ import annotations

import pytest

from tests.released import BEFORE_V14
from tests.released.rolling_shop import (
    CHECKOUT,
    OPERATOR,
    as_operator,
    open_old_shop,
    replace,
)
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.line_clients import ErrorResponse, LineClient
from tests.system.mail import mail_section

TURN_ON = {"expected_version": 1, "low_stock_mail": True}


@pytest.fixture
def smtp():
    server = SmtpServer()
    yield server
    server.stop()


def configuration(smtp):
    return f"{OPERATOR}{mail_section(smtp.port)}owner = ann@shop.test\n"


def open_half_upgraded_shop(cluster):
    """Open a shop with one unit of A, replace a host, and return a staff session."""
    open_old_shop(cluster, BEFORE_V14)
    last_unit = {"item": "A", "name": "Apple", "price": 1200, "stock": 1}
    as_operator(cluster, put_item=last_unit)
    replace(cluster, 0)
    return as_operator(cluster)


def assert_sale_tells_the_owner(cluster, smtp):
    with RetryingClient("", cluster.balancers[-1:]) as guest:
        guest.session = guest.call("create_guest")["session"]
        guest.call("add_to_cart", {"item": "A", "quantity": 1})
        guest.call("checkout", CHECKOUT)
    eventually(
        lambda: any("is sold out" in m.message["Subject"] for m in list(smtp.received)),
        "the owner is told",
    )


def test_replicas_refuse_the_setting_until_the_last_host_is_new(tmp_path, smtp):
    groups, extra = {"lb": 3, "s1": 3, "it": 3}, configuration(smtp)
    with temporary_cluster(tmp_path / "cluster", groups, extra=extra) as cluster:
        staff = open_half_upgraded_shop(cluster)
        with (
            LineClient(cluster.balancers[0]) as line,
            pytest.raises(ErrorResponse, match="still being upgraded"),
        ):
            line.call("change_settings", TURN_ON, session=staff)
        replace(cluster, 1)
        replace(cluster, 2)
        as_operator(cluster, change_settings=TURN_ON)

        assert_sale_tells_the_owner(cluster, smtp)

        cluster.stop()
        assert cluster.tool("check").stdout.endswith("clean\n")


def test_the_setting_shuts_out_an_old_process_on_postgresql(tmp_path, smtp, server):
    engine = server.database("rolling_low_stock")
    with temporary_cluster(
        tmp_path / "cluster", {"lb": 2}, engine=engine, extra=configuration(smtp)
    ) as cluster:
        open_half_upgraded_shop(cluster)
        with LineClient(cluster.balancers[1]) as old:
            session = old.call("create_guest", {})["session"]
            old.call("add_to_cart", {"item": "A", "quantity": 1}, session=session)
            as_operator(cluster, change_settings=TURN_ON)
            with pytest.raises(ErrorResponse, match="unavailable"):
                old.call("checkout", CHECKOUT, session=session)
        replace(cluster, 1)

        assert_sale_tells_the_owner(cluster, smtp)
