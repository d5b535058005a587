"""Real processes, aiosmtpd and a webhook, on both engines: failover, restore, copy."""

import base64
import re
import shutil
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import count
from pathlib import Path
from threading import Thread
from typing import Any, override

import pytest

from tests.postgres.server import Server
from tests.shop.notifications.smtp_server import SmtpServer
from tests.shop.pictures.photos import encode, noise
from tests.system.bookkeeping import run_tool
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.mail import (
    ANN,
    BOB,
    EVE,
    SMALL,
    engine,
    mail_section,
    place_orders,
    receiver,
    smtp,
    undelivered,
)
from tests.system.picture_client import upload
from tests.system.webhooks import SECRET

__all__ = ["engine", "smtp"]


def leave_two_undelivered(cluster: ProcessCluster, smtp: SmtpServer) -> dict[str, str]:
    ann, eve, _ = place_orders(cluster, ANN, EVE, BOB)
    expected = {ann: "deferred", eve: "failed"}
    with cluster.operator() as operator:
        eventually(lambda: smtp.recipients() == [BOB], "Bob's mail is not held up")
        eventually(lambda: undelivered(operator) == expected, "both are recorded")
        eventually(lambda: receiver(operator)["waiting"] == 0, "Bob's is noted")
    return expected


def deliver_both(
    cluster: ProcessCluster, smtp: SmtpServer, expected: dict[str, str]
) -> None:
    with cluster.operator() as operator:
        assert undelivered(operator) == expected
        smtp.replies.clear()
        for order in expected:
            operator.call("retry_mail", {"order": order})
        eventually(lambda: not undelivered(operator), "both are delivered")
    assert sorted(smtp.recipients()) == [ANN, BOB, EVE]
    assert "@example.org" not in cluster.logs()


def test_failover(tmp_path: Path, engine: str, smtp: SmtpServer) -> None:
    """Undelivered mails survive the process that sent them, and arrive once."""
    groups = {"lb": 1} if engine else {**SMALL, "it": 3}
    extra = mail_section(smtp.port)
    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, extra=extra
    ) as cluster:
        cluster.start_all()
        expected = leave_two_undelivered(cluster, smtp)

        if engine:
            cluster.kill("all")
            cluster.start_all()
        else:
            leader = cluster.wait_for_leader("it")
            cluster.admin_command(f"kill {leader}")
            cluster.wait_for_leader("it", other_than=leader)

        deliver_both(cluster, smtp, expected)
        cluster.stop()


def test_limit_survives_a_failover(
    tmp_path: Path, engine: str, smtp: SmtpServer
) -> None:
    """One mailbox gets ten mails about unpaid orders, and the owner gets them all."""
    groups = {"lb": 1} if engine else {**SMALL, "it": 3}
    extra = mail_section(smtp.port) + "owner = owner@shop.test\n"
    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, extra=extra
    ) as cluster:
        cluster.start_all()
        place_orders(cluster, *[BOB] * 10)
        with cluster.operator() as operator:
            eventually(lambda: len(smtp.received) == 20, "all mails are sent")
            eventually(
                lambda: (
                    not any(
                        each["waiting"]
                        for each in operator.call("list_receivers")["receivers"]
                    )
                ),
                "the progress is recorded",
            )

        if engine:
            cluster.kill("all")
            cluster.start_all()
        else:
            leader = cluster.wait_for_leader("it")
            cluster.admin_command(f"kill {leader}")
            cluster.wait_for_leader("it", other_than=leader)

        with (
            cluster.operator() as operator,
            RetryingClient("other", cluster.balancers) as customer,
        ):
            customer.sign_up()
            customer.call("add_to_cart", {"item": "A", "quantity": 1})
            contact = {"email": "Bob+1@example.org"}
            order = customer.call("checkout", {"contact": contact})["id"]
            eventually(lambda: undelivered(operator) == {order: "failed"}, "it is held")
            operator.call("mark_order", {"order": order, "delivery": "shipped"})
            eventually(lambda: len(smtp.received) == 22, "the other two are sent")
        assert smtp.recipients().count("owner@shop.test") == 11
        cluster.stop()


def test_restore_and_copy(tmp_path: Path, server: Server, smtp: SmtpServer) -> None:
    """Undelivered mails survive a restore, and a move to PostgreSQL and back."""
    with temporary_cluster(
        tmp_path / "shop", SMALL, extra=mail_section(smtp.port)
    ) as cluster:
        cluster.start_all()
        expected = leave_two_undelivered(cluster, smtp)
        run_tool(cluster, "backup", "--with-credentials", "shop.backup")
        cluster.stop()
        run_tool(cluster, "check")
        data, password = cluster.folder / "db", cluster.operator_password()

        shutil.rmtree(data)
        run_tool(cluster, "restore", "shop.backup")
        database = server.database(tmp_path.name)
        run_tool(cluster, "copy", "--to", database)
        shutil.rmtree(data)
        run_tool(cluster, "copy", "--from", database)
        run_tool(cluster, "check")

        (data / "operator-password").write_text(password)
        cluster.start_all()
        deliver_both(cluster, smtp, expected)
        cluster.stop()


class Webhook(ThreadingHTTPServer):
    """A webhook that responds with ``status`` and records Authorization headers."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Request)
        self.status = 410
        self.authorizations: list[str] = []


class _Request(BaseHTTPRequestHandler):
    server: Webhook

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.authorizations.append(self.headers["Authorization"])
        self.send_response(self.server.status)
        self.end_headers()

    @override
    def log_message(self, format: str, *args: Any) -> None:
        """Log nothing."""


@pytest.fixture
def webhook() -> Iterator[Webhook]:
    with Webhook() as server:
        Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


def test_webhook(tmp_path: Path, engine: str, webhook: Webhook) -> None:
    """A webhook URL may hold a password, and a 410 pauses its delivery."""
    url = f"http://books:hunter2@127.0.0.1:{webhook.server_port}/"
    extra = f"[webhook:books]\nurl = {url}\nsecret = {SECRET}\n"
    groups = {"lb": 1} if engine else SMALL
    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, extra=extra
    ) as cluster:
        cluster.start("all", "--role", "all")
        place_orders(cluster, ANN, BOB)
        with cluster.operator() as operator:
            eventually(lambda: receiver(operator)["stopped"], "it is paused")
            eventually(lambda: receiver(operator)["waiting"] == 2, "it keeps both")
            shown = str(receiver(operator))

            webhook.status = 204
            operator.call("resume_receiver", {"name": "webhook:books"})
            eventually(lambda: receiver(operator)["waiting"] == 0, "it has both")
        cluster.stop()

        basic = base64.b64encode(b"books:hunter2").decode()
        assert webhook.authorizations == [f"Basic {basic}"] * 3
        shown += cluster.logs() + cluster.tool("config").stdout
        assert "hunter2" not in shown
        assert basic not in shown


def test_link_in_the_mail_opens_the_order(
    tmp_path: Path, engine: str, smtp: SmtpServer
) -> None:
    extra = mail_section(smtp.port) + "[shop]\nurl = https://shop.test\n"
    groups = {"lb": 1} if engine else SMALL
    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, extra=extra
    ) as cluster:
        cluster.start_all()
        [order] = place_orders(cluster, BOB)
        [mail] = eventually(lambda: smtp.received, "the mail arrives")

        link = re.search(r"/#/orders/(\S+)\?key=(\S+)", mail.body())
        with RetryingClient("nobody", cluster.balancers) as stranger:
            found = stranger.call(
                "view_order", {"order": link[1], "access_key": link[2]}
            )
        assert found["id"] == order


def test_order_and_reset_mails_carry_their_pictures(
    tmp_path: Path, engine: str, smtp: SmtpServer
) -> None:
    extra = mail_section(smtp.port) + "[shop]\nurl = https://shop.test\n"
    groups = {"lb": 1} if engine else SMALL
    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, extra=extra, console=True
    ) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            logo = upload(cluster, operator.session, encode(noise(90, 30), "WEBP"))
            operator.call("change_settings", {"expected_version": 0, "logo": logo})
            operator.call("change_item", {"item": "A", "picture": logo})

        # On a busy machine, the first mails may go out before the logo is ready.
        with RetryingClient("buyer", cluster.balancers) as customer:
            customer.sign_up()
            numbers = count()

            def cause_mails() -> bool:
                name = f"user{next(numbers)}@example.org"
                customer.call(
                    "create_account", {"username": name, "password": "a long password"}
                )
                customer.call("add_to_cart", {"item": "A", "quantity": 1})
                customer.call("checkout", {"contact": {"email": name}})
                customer.call("request_reset", {"username": name})
                eventually(lambda: smtp.recipients().count(name) == 2, "both arrive")
                return all('src="cid:' in m.body("html") for m in smtp.received[-2:])

            eventually(cause_mails, "both mails have the logo")
            picture = f'src="https://shop.test/pictures/{logo}?width=160&amp;for=mail"'
            eventually(
                lambda: (
                    cause_mails()
                    and any(picture in m.body("html") for m in smtp.received)
                ),
                "an order's mail links to the product's picture",
            )
        cluster.stop()
