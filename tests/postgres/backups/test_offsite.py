"""A shop on PostgreSQL uploads only bases."""

from tests.shop.pictures.photos import small
from tests.system.backups.offsite_shop import (
    buy,
    folder_settings,
    lag,
    operator,
    orders_of,
)
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.picture_client import download, upload


def test_a_base_is_restored_into_another_database(tmp_path, engine, server):
    address, extra = folder_settings(tmp_path)
    options = {"console": True, "extra": extra}
    with temporary_cluster(
        tmp_path / "old", {"lb": 1}, engine=engine, **options
    ) as old:
        old.start_all()
        with operator(old) as staff, RetryingClient("ada", old.balancers) as ada:
            ada.sign_up()
            order, picture = buy(ada), upload(old, staff.session, small(1))
        eventually(lambda: lag(old) < 3600, "the first base")
        old.stop()
        old.start_all()
        eventually(lambda: "/00000002-" in old.logs(), "a base after the restart")
        old.stop()

    other = server.database("restored_from_bucket")
    with temporary_cluster(tmp_path / "new", {"lb": 1}, engine=other, **options) as new:
        done = new.tool("restore", address)
        assert done.returncode == 0, done.stderr
        new.start_all()
        assert orders_of(new, "ada") == {order}
        assert download(new, picture) == small(1)
        eventually(lambda: lag(new) < 3600, "the restored shop's base")
        new.stop()

        (successor,) = tmp_path.glob("bucket/*_*")
        verified = old.tool("backup", "--verify", address).stdout
        assert verified.startswith(f"{address}/{successor.name.partition('_')[0]}/")

    third = server.database("restored_again")
    with temporary_cluster(tmp_path / "3", {"lb": 1}, engine=third, **options) as last:
        assert successor.name in last.tool("restore", address).stdout
