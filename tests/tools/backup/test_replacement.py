"""A backup keeps the logins, and ``restore --replace`` drops nothing unasked."""

from contextlib import closing

import pytest

from cartnet.ops.backups.archive import open_backup
from cartnet.ops.errors import ToolError
from tests.tools.backup.stopped_shop import StoppedShop

pytestmark = pytest.mark.full


@pytest.fixture
def shop(tmp_path):
    with closing(StoppedShop(tmp_path / "shop")) as shop:
        yield shop


def databases(shop):
    return {path: path.read_bytes() for path in shop.data.glob("*.db")}


@pytest.mark.parametrize(
    ("options", "has_credentials"),
    [((), True), (("--with-credentials",), True), (("--without-credentials",), False)],
)
def test_credentials_of_a_backup(shop, options, has_credentials):
    file = shop.back_up("shop.backup", *options)

    with open_backup(file) as backup:
        rows = backup.table_rows(backup.contents.groups[0], "accounts")
        assert {bool(password_hash) for _, password_hash, *_ in rows} == {
            has_credentials
        }
    assert file.stat().st_mode & 0o777 == 0o600


@pytest.mark.standard
def test_later_order_is_dropped_only_on_request(shop):
    file = shop.back_up("shop.backup")
    order = shop.files.checkout("bob", "s2", None)
    shop.close()
    before = databases(shop)

    with pytest.raises(ToolError, match=rf"(?s)order - \({order}\).*--drop-changes"):
        shop.replace(file)

    assert databases(shop) == before
    assert f"order - ({order})" in shop.replace(file, "--drop-changes")
    assert databases(shop) != before


def test_later_account_is_dropped_only_on_request(shop):
    file = shop.back_up("shop.backup")
    shop.files.register("eve", "s2")

    with pytest.raises(ToolError, match=r"(?s)new account eve.*--drop-changes"):
        shop.replace(file)


def test_order_is_listed_although_a_clone_has_used_its_id(shop, tmp_path):
    with closing(StoppedShop(tmp_path / "clone")) as clone:
        clone.files.add("bob", "s2", "C", None)
        clone.files.add("bob", "s2", "C", None)
        clone.files.checkout("ann", "s1", None)
        ids = [clone.files.checkout("bob", "s2", None) for _ in range(2)]
        file = clone.back_up("clone.backup")
    shop.files.register("eve", "s2")
    order = shop.files.checkout("eve", "s2", None)
    assert order in ids

    with pytest.raises(ToolError, match=rf"drops 1 order.*\n.*\({order}\)"):
        shop.replace(file)


def test_older_files_are_replaced_without_a_question(shop, tmp_path):
    with closing(StoppedShop(tmp_path / "later")) as later:
        later.files.checkout("bob", "s2", None)
        file = later.back_up("later.backup")

    assert "drops" not in shop.replace(file)


def test_damaged_files_are_replaced_only_on_request(shop):
    file = shop.back_up("shop.backup")
    shop.close()
    for path in shop.data.glob("*.db"):
        path.write_bytes(b"damaged" * 1000)

    with pytest.raises(ToolError, match=r"(?s)cannot be listed.*--drop-changes"):
        shop.replace(file)

    assert "The replaced files are in" in shop.replace(file, "--drop-changes")
