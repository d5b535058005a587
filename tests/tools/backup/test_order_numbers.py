"""A restore or recovery continues above every order number that it can find."""

import os
import re
import subprocess
import sys
from contextlib import closing
from dataclasses import replace

import pytest

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.ops.backups import raise_order_number
from cartnet.shop.orders.next_number import SetNextOrderNumber
from cartnet.shop.unsubscribes.commands import FinishUnsubscribe, RecordUnsubscribe
from cartnet.tools.backup import backup
from cartnet.tools.backup.order_numbers import (
    find_highest_in_backup,
    list_later_backups,
)
from cartnet.tools.backup.recovery import recover
from cartnet.tools.backup.restore import restore
from tests.replication.storage.doubles import sqlite
from tests.shop.staff_orders.entries import begin_cash_sale
from tests.tools.backup.small_disk import quiet
from tests.verification.offline.cluster_files import ClusterFiles, done, topology
from tests.verification.offline.trade import Trade

pytestmark = pytest.mark.full

RAISED = 70_000
NOW = 1_100
"""A moment after the last command, so that the estimated gap is small."""


class Shop:
    """A shop with six orders, whose backups are all in one folder."""

    def __init__(self, folder):
        self.folder = folder
        self.configuration = Configuration(topology(), data=folder / "data")
        self.configuration.data.mkdir()
        self.files = ClusterFiles(self.configuration.data)
        for group in self.files.groups.values():
            group.append(b'{"upgrade":%d}' % versions.NEWEST)
        self.inventory = self.files.groups["it"]

    def raise_number(self, number=RAISED, **options):
        command = SetNextOrderNumber(None, None, number, "operator")
        self.inventory.propose(command, **options)

    def back_up(self, name):
        path = self.folder / name
        backup.run(self.configuration, path, quiet, quiet, credentials=True, files=True)
        return path

    def restore(self, path, **options):
        target = replace(self.configuration, data=self.folder / "restored")
        report = restore(target, path, quiet, os.urandom, NOW, **options)
        assert announced_number(report) == next_number(target.data / "it0.db")
        return announced_number(report)

    def run_script(self, path):
        """Run the helper of ``go-back.sh`` on a backup, and return its output."""
        self.files.close()
        databases = self.configuration.data.glob("*.db")
        # These options hide all packages, cartnet included.
        script = [sys.executable, "-I", "-S", raise_order_number.__file__]
        return subprocess.check_output([*script, path, *databases], text=True)

    def recover(self):
        self.files.close()
        inventory = topology().inventory
        lines = recover.run(
            self.configuration, inventory, "it0", lambda: True, quiet, NOW * 1000
        )
        number = announced_number("\n".join(lines))
        assert number == next_number(self.configuration.data / "it0.db")
        return number


def announced_number(report):
    return int(re.search(r"Order numbers continue at (\d+)\.", report)[1])


def next_number(database):
    with closing(sqlite.connect(database)) as file:
        return file.execute("SELECT numbers + 1 FROM order_counts").fetchone()[0]


@pytest.fixture
def shop(tmp_path):
    shop = Shop(tmp_path)
    yield shop
    shop.files.close()


def test_restore_looks_into_later_backups(shop):
    earlier = shop.back_up("earlier.backup")
    shop.raise_number()
    for _ in range(30):  # A backup of files has the time of their latest command.
        shop.files.add("ann", "s1", "A", None)
    later = shop.back_up("later.backup")
    (shop.folder / "damaged.backup").write_bytes(later.read_bytes()[:-100])

    highest = find_highest_in_backup(later)

    assert (list_later_backups(earlier), list_later_backups(later)) == ([later], [])
    assert highest == RAISED - 1
    assert RAISED < shop.restore(earlier, highest_number=highest) < RAISED + 2_000


def test_restore_continues_above_an_unsubscribe_and_has_it_swept_again(shop):
    shop.raise_number()
    shop.inventory.propose(RecordUnsubscribe("ada@example.com"))
    shop.inventory.propose(FinishUnsubscribe("ada@example.com", RAISED - 1))

    assert shop.restore(shop.back_up("shop.backup")) >= RAISED

    with closing(sqlite.connect(shop.folder / "restored" / "it0.db")) as file:
        records = file.execute("SELECT last_number, is_pending FROM unsubscribes")
        assert records.fetchall() == [(RAISED - 1, 1)]


def test_recovery_looks_into_the_inventorys_other_files(shop):
    done(shop.inventory.storages.pop("it0").close())
    shop.raise_number(behind=("it1", "it2"))

    assert shop.recover() > RAISED


def test_recovery_looks_into_the_shards_files(shop):
    done(shop.inventory.storages.pop("it0").close())
    shop.raise_number()
    trade = Trade({name: each.propose for name, each in shop.files.groups.items()})
    begun = trade.groups["s2"](begin_cash_sale("k"))
    trade.finish(begun, trade.allocate(begun))
    for name in ("it1", "it2"):
        done(shop.inventory.storages.pop(name).close())
        (shop.configuration.data / f"{name}.db").unlink()

    assert shop.recover() > RAISED


@pytest.mark.parametrize("behind", [(), ("it0", "it1", "it2")], ids=["table", "log"])
def test_script_for_going_back_raises_a_backups_number(shop, behind):
    earlier = shop.back_up("earlier.backup")
    shop.raise_number(behind=behind)

    output = shop.run_script(earlier)

    assert re.search(r"numbers from 1 to (69999|70000) ", output)
    assert shop.restore(earlier) > RAISED


def test_script_for_going_back_keeps_the_last_number_if_it_can(shop):
    """The review tells the owner to look for lost orders above that number."""
    earlier = shop.back_up("earlier.backup")
    before = earlier.read_bytes()
    shop.raise_number(1_001)

    shop.run_script(earlier)

    assert earlier.read_bytes() == before
    assert shop.restore(earlier) >= 1_001
