"""A restore into PostgreSQL begins a review and mails the owner. A copy does not."""

from pathlib import Path

from tests.postgres.server import Server
from tests.system.bookkeeping import run_tool
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.mail import SMALL, mail_section, place_orders
from tests.system.mail import smtp as smtp

SHOP = "[shop]\npayment = outside\n"
OWNER = "owner@shop.test"


def test_restore_and_copy(tmp_path: Path, server: Server, smtp) -> None:
    backup = str(tmp_path / "backup")
    copied, restored = (server.database(f"review_{n}") for n in ("copy", "restore"))
    with temporary_cluster(tmp_path / "old", SMALL, extra=SHOP) as old:
        old.start_all()
        orders = place_orders(old, "bob@example.org")
        run_tool(old, "backup", "--without-credentials", backup)
        old.stop()
        run_tool(old, "copy", "--to", copied)

    with temporary_cluster(tmp_path / "copy", {"lb": 1}, engine=copied) as copy:
        copy.start_all()
        copy.stop()
        assert (
            int(server.sql("SELECT count(*) FROM it.restore_review", "review_copy"))
            == 0
        )

    extra = f"{SHOP}{mail_section(smtp.port)}[alerts]\nmail = {OWNER}\n"
    with temporary_cluster(
        tmp_path / "new", {"lb": 1}, engine=restored, extra=extra
    ) as new:
        run_tool(new, "restore", backup)
        new.start_all()

        def held_until() -> int:
            return int(server.sql("SELECT held_until FROM s1.holds", "review_restore"))

        with new.operator() as operator:
            review = operator.call("get_restore_review")["review"]
            assert [each["id"] for each in review["unpaid"]["orders"]] == orders
            assert held_until() == review["ends_at"]
            eventually(lambda: OWNER in smtp.recipients(), "the owner is told")
            operator.call("finish_restore_review")
            eventually(lambda: not held_until(), "the order can expire again")
        new.stop()
        assert smtp.recipients().count(OWNER) == 1
