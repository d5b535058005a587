"""The backlog's metric and the notices of shards, in real processes on both engines."""

import re
from pathlib import Path

from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.mail import BOB, SMALL, engine, mail_section, place_orders, smtp
from tests.system.picture_client import request
from tests.system.second_factor import enrol_operator_and_staff, refusal

__all__ = ["engine", "smtp"]


def backlog_seconds(cluster: ProcessCluster) -> float | None:
    metrics = request(cluster, "/metrics")[1].decode()
    found = re.search(r"(?m)^cartnet_mail_backlog_seconds (\S+)$", metrics)
    return None if found is None else float(found[1])


def test_warnings_survive_a_crash(
    tmp_path: Path, engine: str, smtp: SmtpServer
) -> None:
    groups = {"lb": 1} if engine else SMALL
    extra = mail_section(smtp.port) + "owner = owner@shop.test\n"
    with temporary_cluster(
        tmp_path / "shop", groups, console=True, engine=engine, extra=extra
    ) as cluster:
        cluster.start_all()
        eventually(lambda: backlog_seconds(cluster) == 0, "no mail waits")
        smtp.replies["MAIL", "a@shop.test"] = "451 4.3.0 Try again later"
        place_orders(cluster, BOB, BOB)
        users = enrol_operator_and_staff(cluster)
        for user in users * 3:
            assert refusal(cluster, {**user.credentials, "code": "0"}) == "code_wrong"
        before = eventually(lambda: backlog_seconds(cluster), "mail waits")

        cluster.kill("all")
        cluster.start_all()

        assert eventually(lambda: backlog_seconds(cluster), "it is reported") > before
        smtp.replies.clear()
        cluster.kill("all")  # A restart ends the delay before the next attempt.
        cluster.start_all()

        def reported() -> list[str]:
            text = " ".join(" ".join(mail.body() for mail in smtp.received).split())
            return sorted(re.findall(r'right password of "(\w+)"', text))

        eventually(lambda: reported() == ["jess", "operator"], "the owner is told")
        eventually(lambda: backlog_seconds(cluster) == 0, "all mail is sent")
        assert "Traceback" not in cluster.logs()
