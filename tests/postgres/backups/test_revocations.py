"""A shop on PostgreSQL records its revocations, and a restore carries them over."""

import sqlite3
from contextlib import closing
from pathlib import Path

from tests.postgres.copied_shop import GROUPS
from tests.system.bookkeeping import OPERATOR, run_tool, running, use_engine
from tests.system.clusters import temporary_cluster


def test_later_backup_revokes_and_erases(tmp_path: Path, engine: str) -> None:
    earlier, later = (str(tmp_path / f"{name}.backup") for name in ("a", "b"))
    with temporary_cluster(
        tmp_path / "shop", GROUPS, engine=engine, extra=OPERATOR
    ) as cluster:
        with running(cluster) as staff:
            staff.open_shop()
            staff.staff("create_token", name="erp", rights=["orders"])
            order = staff.pay(staff.buy())
            staff.staff("ship_order", order=order["id"])
            run_tool(cluster, "backup", earlier)
            staff.staff("remove_token", name="erp")
            staff.staff("erase_guest", email=order["contact"]["email"])
            run_tool(cluster, "backup", later)
        use_engine(cluster, None)

        report = run_tool(cluster, "restore", earlier)

        assert "\n  revoked token erp\n" in report
        assert f"erased the customer's data in order 1 ({order['id']})" in report
        with closing(sqlite3.connect(cluster.folder / "db" / "it0.db")) as file:
            assert file.execute("SELECT name FROM tokens").fetchall() == []
