"""``restore --until`` lists the changes that it drops, whichever copy made them."""

import math
import time
from datetime import UTC, datetime

from tests.system.backups.offsite_shop import (
    ONE_SERVER,
    buy,
    folder_settings,
    operator,
    restore,
    wait_for_chains,
    wait_until_uploaded,
)
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient


def test_revocation_in_the_buckets_later_entries_is_carried_over(tmp_path):
    address, extra = folder_settings(tmp_path)
    with temporary_cluster(tmp_path / "old", ONE_SERVER, extra=extra) as old:
        old.start_all()
        wait_for_chains(old)
        with operator(old) as boss:
            for name in ("erp", "crm"):
                boss.call("create_token", {"name": name, "rights": ["orders"]})
            assert old.tool("backup", "../shop.backup").returncode == 0
        old.stop()  # This uploads the tokens.
        second = math.ceil(time.time())
        old.start_all()
        with operator(old) as boss:
            eventually(lambda: time.time() > second + 1, "the second after that")
            boss.call("remove_token", {"name": "erp"})
        wait_for_chains(old, 2)
        old.stop()
    until = f"--until={datetime.fromtimestamp(second, UTC).isoformat()}"

    with temporary_cluster(tmp_path / "new", ONE_SERVER, extra=extra) as new:
        from_file = new.tool("restore", "--data=file", "../shop.backup")
        assert "\n  revoked token erp\n" in from_file.stdout, from_file
        assert "\n  revoked token erp\n" in restore(new, until, address)
        with operator(new) as boss:
            tokens = boss.call("list_tokens")["tokens"]

    assert [token["name"] for token in tokens] == ["crm"]


def test_repeated_restores_list_the_orders_of_every_attempt(tmp_path):
    address, extra = folder_settings(tmp_path)
    orders = []

    def sell_and_stop(cluster):
        with RetryingClient("ada", cluster.balancers) as ada:
            ada.sign_up()
            orders.append(buy(ada))
        cluster.stop()

    with temporary_cluster(tmp_path / "old", ONE_SERVER, extra=extra) as old:
        old.start_all()
        wait_for_chains(old)
        second = math.ceil(time.time())  # The times of rounds are rounded up.
        eventually(lambda: time.time() > second, "the next second")
        sell_and_stop(old)
    until = f"--until={datetime.fromtimestamp(second, UTC).isoformat()}"

    with temporary_cluster(tmp_path / "new", ONE_SERVER, extra=extra) as new:
        assert "drops 1 order," in new.tool("restore", until, address).stdout
        new.start_all()
        wait_for_chains(new)
        sell_and_stop(new)
        report = new.tool("restore", "--data=again", until, address).stdout

    assert [report.count(f"({each})") for each in orders] == [1, 1], report


def test_order_numbers_continue_above_the_dropped_ones(tmp_path):
    address, extra = folder_settings(tmp_path)
    with temporary_cluster(tmp_path / "old", ONE_SERVER, extra=extra) as old:
        old.start_all()
        wait_for_chains(old)
        second = math.ceil(time.time())
        eventually(lambda: time.time() > second, "the next second")
        assert sell_as_number(old, 20_001) == 20_001
        old.stop()
    (first_shop,) = {each.parent for each in tmp_path.glob("bucket/*/0*")}
    until = f"--until={datetime.fromtimestamp(second, UTC).isoformat()}"

    with temporary_cluster(tmp_path / "new", ONE_SERVER, extra=extra) as new:
        assert "order 20001 " in restore(new, until, address)
        wait_for_chains(new)
        assert sell_as_number(new, None) > 20_001
        raise_next_number(new, 500_000)  # No order follows.
        new.stop()

    # This drops what the second shop did, without --until.
    with temporary_cluster(tmp_path / "again", ONE_SERVER, extra=extra) as again:
        restore(again, f"{address}/{first_shop.name}")
        assert sell_as_number(again, None, "bob") >= 500_000


def test_dropped_refunds_and_cancellations_are_listed(tmp_path):
    address, extra = folder_settings(tmp_path)
    extra += "[shop]\ncurrency = EUR\npayment = outside\n"
    folder = tmp_path / "old"
    with temporary_cluster(folder, ONE_SERVER, console=True, extra=extra) as old:
        old.start_all()
        with RetryingClient("ada", old.balancers) as ada, operator(old) as staff:
            ada.sign_up()
            first, second = buy(ada), buy(ada)
            for order in (first, second):
                payment = {"order": order, "amount": 100, "reference": order}
                staff.call("confirm_payment", payment)
            refunded = staff.call("refund_order", {"order": second, "amount": 30})
            wait_until_uploaded(old)
            moment = math.ceil(time.time())
            eventually(lambda: time.time() > moment, "the next second")
            refund = refunded["refunds"][0]["id"]
            staff.call("confirm_refund", {"order": second, "refund": refund})
            staff.call("cancel_order", {"order": first})
            staff.call("confirm_refund", {"order": first})
        old.stop()
    until = f"--until={datetime.fromtimestamp(moment, UTC).isoformat()}"

    with temporary_cluster(tmp_path / "new", ONE_SERVER, extra=extra) as new:
        report = restore(new, until, address)
        with operator(new) as staff:
            review = staff.call("get_restore_review")["review"]

    number = refunded["number"]
    assert "It also drops 2 paid refunds and 1 cancellation." in report, report
    assert f"paid refund of order {number} ({second}), EUR 0.30" in report
    assert f"  {number - 1}: cancellation, paid refund\n  {number}: paid" in report
    (due,) = review["refunds_due"]["orders"]
    assert (due["number"], due["refund_due"]) == (number, 30)


def raise_next_number(cluster, number):
    with operator(cluster) as staff:
        staff.call("set_next_order_number", {"number": number})


def sell_as_number(cluster, number, name="ada"):
    """Sell to a new customer, and return the number that the order got."""
    if number is not None:
        raise_next_number(cluster, number)
    with RetryingClient(name, cluster.balancers) as customer:
        customer.sign_up()
        buy(customer)
        return customer.orders()[0]["number"]
