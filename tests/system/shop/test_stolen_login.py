"""The traces that a stolen login leaves, with real processes on both engines."""

import json
from urllib.request import Request, urlopen

from tests.system.clusters import temporary_cluster
from tests.system.conditions import CONDITION_SECONDS_MAX, eventually
from tests.system.customers import RetryingClient
from tests.system.mail import SMALL, engine, mail_section, smtp

__all__ = ["engine", "smtp"]

OWNER = "owner@shop.test"
OLD, NEW = "DE89370400440532013000", "GB82WEST12345698765432"
TOLD = (
    '"eve" was added, with these permissions: orders, settings.',
    '"eve" changed how customers pay.',
    f'Before: "{OLD}"',
    f'Now: "{NEW}"',
    '"till" was added',
    '"till" was removed',
    "password was reset",
)


def test_the_owner_is_told_despite_an_outage_and_a_crash(tmp_path, engine, smtp):
    smtp.replies["RCPT", OWNER] = "450 4.2.0 Try again later"
    groups = {"lb": 1} if engine else SMALL
    recipient = "[alerts]\nmail" if engine else "owner"
    extra = f"{mail_section(smtp.port)}{recipient} = {OWNER}\n"
    with temporary_cluster(
        tmp_path / "shop", groups, engine=engine, extra=extra, console=True
    ) as cluster:
        cluster.start_all()
        log = cluster.folder / "logs" / "audit.log"
        with (
            cluster.operator() as operator,
            RetryingClient("eve", cluster.balancers) as eve,
        ):
            eve.sign_up()
            operator.call("change_settings", {"expected_version": 0, "iban": OLD})
            rights = ["orders", "settings"]
            operator.call("put_staff", {"user": "eve", "rights": rights})
            operator.call("create_token", {"name": "till", "rights": rights})
            operator.call("remove_token", {"name": "till"})
            eve.call("change_settings", {"expected_version": 1, "iban": NEW})
            url = f"http://127.0.0.1:{cluster.console_port}/api/v1/orders.csv"
            headers = {"Authorization": f"Bearer {eve.session}"}
            urlopen(
                Request(url, headers=headers), timeout=CONDITION_SECONDS_MAX
            ).close()
        eventually(lambda: "orders.csv" in log.read_text(), "the download's record")
        cluster.kill("all")
        smtp.replies.clear()
        cluster.start_all()
        cluster.wait_until_serving()
        cluster.admin_command("reset-operator-password")

        def mailed():
            return "".join(mail.body() for mail in list(smtp.received))

        eventually(lambda: TOLD[-1] in mailed(), "the last mail")
        cluster.stop()

    assert [mailed().count(text) for text in TOLD] == [1] * len(TOLD), mailed()
    assert set(smtp.recipients()) == {OWNER}
    acts = [json.loads(line) for line in log.read_text().splitlines()]
    by_eve = {act["what"]: act for act in acts if act["who"] == "eve"}
    assert by_eve["payment_details"]["args"] == {"iban": {"old": OLD, "new": NEW}}
    assert by_eve["download"]["session"] == by_eve["login"]["session"]
