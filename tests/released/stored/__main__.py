"""Run the latest release, and write those of its two archives that are missing."""

import copy
import re
import shutil
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from tests.postgres import server as postgresql
from tests.released import LATEST, extract
from tests.released.stored.killer import write_killed
from tests.released.stored.record import Record, install
from tests.released.stored.releases import FORMATS, archive_path, write_archive
from tests.released.stored.rows import record_changes, rows_in
from tests.released.stored.shop import Shop, patched, shop_in
from tests.released.stored.version_13 import REQUEST_FLAG
from tests.released.stored.version_14 import LINK_RECIPIENT, TOKEN_FILE
from tests.released.stored.version_15 import Version15 as LatestHistory
from tests.system.backups.offsite_shop import wait_until_uploaded
from tests.system.clusters import ProcessCluster
from tests.system.conditions import eventually
from tests.system.line_clients import LineClient

DAYS_AGO: Final = 15
"""The shop's age, enough for payments to be overdue and failing webhooks stopped."""

UNMERGED: Final = """
from cartnet.shop.catalogue.merger import ImportMerger

async def look(self, deadline):
    return None

ImportMerger._look = look
"""
"""A patch that keeps committed import jobs from being merged."""

UNSENT: Final = """
from twisted.internet.defer import Deferred
from cartnet.shop.notifications.notice_job import NoticeJob

async def wait(self):
    await Deferred()

NoticeJob.run = wait
"""
"""A patch that keeps the notices to the owner in their queue."""

UNASKED: Final = f"""
from pathlib import Path
from cartnet.shop.product_reviews.requests import machine as requests

def find_none(tables, shard, now):
    if tables.select(requests.ReviewRequestRow, "TRUE"):
        Path("{REQUEST_FLAG}").touch()

requests.find_due = find_none
"""
"""A patch that keeps the requests for reviews in their queue."""

LINKED: Final = f"""
from pathlib import Path
from cartnet.shop.product_reviews.requests.job import ReviewRequestJob
from cartnet.shop.unsubscribes.tokens import make_token

async def prepare(self):
    await self._settings.when_loaded()
    token = await make_token(self._store, self._environment, "{LINK_RECIPIENT}")
    Path("{TOKEN_FILE}").write_text(token)

ReviewRequestJob.prepare = prepare
"""
"""A patch that makes an unsubscribe link, although no request for a review is sent."""

HURRIED: Final = """
from cartnet.shop.payments.stripe import job as stripe
from cartnet.shop.visits import tally
from cartnet.supervisor.alerts import job as alerts

stripe.STRIPE_REPLAY_SECONDS = alerts.CHECK_SECONDS = tally.FLUSH_SECONDS = 1
"""
"""A patch that reads Stripe's events, seeks problems and saves visits every second."""

UNLISTED: Final = """
from cartnet.shop.orders.steps.runner import StepRunner

find_ready = StepRunner._find_ready

async def find_others(self, context):
    steps = await find_ready(self, context)
    return [step for step in steps if "list_addition" not in step.action]

StepRunner._find_ready = find_others
"""
"""A patch that leaves the steps by which orders list their additions' successors."""

UNFINISHED: Final = """
from cartnet.shop.checkout.coordinator import Coordinator
from cartnet.base.errors import ApiError

decided = Coordinator._allocate

async def take(self, take, postcode):
    if take.expected_total is not None:
        await decided(self, take, postcode)
    raise ApiError("unavailable", "on purpose")

Coordinator._allocate = take
"""
"""A patch that keeps every checkout from finishing. A checkout with an expected total
loses the inventory's decision, and any other never reaches the inventory.
"""

WHILE_SELLING: Final = (UNMERGED, UNSENT, UNASKED, LINKED, HURRIED, UNLISTED)


def create_with_older_release(shop: Shop) -> None:
    """Create the empty groups with the release before the latest, and upgrade them.

    Some tables and columns are used only in a shop that has been upgraded.
    """
    cluster = shop.cluster
    shop.set_clock(shop.now() - DAYS_AGO * 86_400)
    for release in list(FORMATS)[-2:]:
        shop.use_release(release)
        shop.start()
        cluster.wait_until_serving()
        if release == LATEST:
            wait_for_format(shop)
        cluster.stop()
    shutil.rmtree(cluster.folder / "db" / f"before-{LATEST}")
    shop.set_clock(shop.now() + DAYS_AGO * 86_400)


def wait_for_format(shop: Shop) -> None:
    def is_upgraded(address: str) -> bool:
        with LineClient(address) as line:
            return bool(line.call("status").get("version") == shop.format)

    addresses = shop.cluster.addresses.values()
    eventually(lambda: all(map(is_upgraded, addresses)), "the groups are upgraded")


def open_shop(shop: Shop) -> LatestHistory:
    """Start the release on an earlier day, and stop it after the first order."""
    shop.use_release()
    assert shop.mail is not None
    shop.mail.proceed.set()
    shop.set_clock(shop.now() - DAYS_AGO * 86_400)
    shop.start()
    assert f"cartnet {LATEST}," in shop.cluster.out("all")
    history = LatestHistory(shop)
    history.open_shop()
    history.leave_unpaid()
    shop.cluster.stop()
    shop.set_clock(shop.now() + DAYS_AGO * 86_400)
    return history


def replace_member(shop: Shop) -> None:
    """Add s1r3 to the running cluster, and remove s1r0."""
    cluster = shop.cluster
    shop.set_members(without="")
    shop.tool("ctl", "add-replica", "s1", cluster.addresses["s1r3"])
    cluster.stop()
    shop.start()
    eventually(lambda: "learner" not in cluster.admin_command("list"), "s1r3 votes")
    shop.tool("ctl", "remove-replica", "s1r0")
    cluster.stop()
    for path in cluster.folder.glob("db/s1r0.db*"):
        path.unlink()
    shop.set_members(without="s1r0")


def lose_file(cluster: ProcessCluster, name: str) -> None:
    """Delete a replica's file, and wait until the group has admitted a new one."""
    cluster.admin_command(f"kill {name}")
    for path in cluster.folder.glob(f"db/{name}.db*"):
        path.unlink()
    cluster.admin_command(f"start {name}")
    log = cluster.folder / "logs" / f"{name}.log"
    admitted = f"registered the new file of {name}"
    eventually(lambda: admitted in log.read_text(), admitted)


def write_replicas(shop: Shop, kept: Path) -> Record:
    """Write the folder ``replicas`` and both backups; return the backups' record."""
    cluster = shop.cluster
    shop.set_members(without="s1r3")
    create_with_older_release(shop)
    history = open_shop(shop)
    shop.start()
    history.leave_to_review()
    replace_member(shop)
    shop.tool("recover", "s2", "--yes")
    bucket = kept / "offsite" / "bucket"
    bucket.mkdir(parents=True)
    with shop.using_bucket(bucket), shop.answering_at_its_url():
        shop.start(wrapper=patched(*WHILE_SELLING))
        lose_file(cluster, "it1")
        # it2 keeps its write-ahead log, and will need a snapshot.
        cluster.admin_command("kill it2")
        history.add_shard()
        history.lose_shard()
        # The last chain has its base now, so all that follows is only in its rounds.
        wait_until_uploaded(cluster)
        history.sell()
        history.use_features()
        history.leave_loose_ends()
        wait_until_uploaded(cluster)
    (kept / "backup").mkdir()
    shop.tool("backup", str(kept / "backup" / "shop.backup"))
    backed_up = copy.deepcopy(history.record)
    backed_up.stopped_at = shop.now()
    # A backup has no sessions, so the guest cannot make requests after a restore.
    backed_up.questions = [
        each for each in history.questions() if each["as"] != "guest"
    ]
    cluster.stop()

    alive = [f"--replica={name}" for name in cluster.addresses if name != "it2"]
    shop.start(*alive, wrapper=patched(UNMERGED, UNSENT, UNLISTED, UNFINISHED))
    history.begin_checkouts()
    cluster.stop()
    keep(shop, history, kept / "replicas")
    return backed_up


def write_postgresql(shop: Shop, kept: Path) -> None:
    """Write the folder ``postgresql``."""
    history = open_shop(shop)
    with shop.answering_at_its_url():
        shop.start(wrapper=patched(*WHILE_SELLING))
    history.sell()
    history.use_features()
    history.leave_loose_ends()
    shop.cluster.stop()
    server = shop.server
    assert server is not None
    dump = server.run("pg_dump", *server.target, "--no-owner", shop.database)
    keep(shop, history, kept / "postgresql")
    # Older versions of psql do not know these commands.
    dump = re.sub(r"(?m)^\\(un)?restrict .*\n", "", dump)
    (kept / "postgresql" / "dump.sql").write_text(dump, "utf-8")


def keep(shop: Shop, history: LatestHistory, folder: Path) -> None:
    """Copy a stopped shop's data folder, then start it to record its responses."""
    # With the cache, a lost picture would still be served.
    ignore = shutil.ignore_patterns("picture-cache")
    shutil.copytree(shop.cluster.folder / "db", folder / "db", ignore=ignore)
    history.record.stopped_at = shop.now()
    history.record.questions = history.questions()
    shop.start()
    record_answers(shop, history.record, folder)


def write_restored(shop: Shop, record: Record, folder: Path) -> None:
    """Record the release's responses after it has restored its own backup."""
    shop.use_release()
    shop.restore(folder)
    shop.start()
    record.log_in(shop)
    record_answers(shop, record, folder)


def record_answers(shop: Shop, record: Record, folder: Path) -> None:
    record.answers = record.current_answers(shop)
    record.write(folder)
    shop.cluster.stop()
    print(f"{folder.name}: {len(record.questions)} questions")


def write_changed_rows(folder: Path, release: str) -> None:
    """Record the rows that the release changes when it reopens its archived files."""
    extract(f"shop-{release}", folder / "stored")
    stored = folder / "stored" / "replicas"
    with shop_in(folder / "shop", release) as shop:
        record = install(shop, stored)
        shop.use_release()
        shop.start()
        record.verify(shop)
        shop.cluster.stop()
        reopened = rows_in(shop.cluster.folder / "db")
    record_changes(release, rows_in(stored / "db"), reopened)


def write(folder: Path, release: str) -> None:
    """Write the stored shop's archive, with ``folder`` as scratch space."""
    kept = folder / "kept"
    kept.mkdir()
    with shop_in(folder / "replicas", release) as shop:
        backed_up = write_replicas(shop, kept)
    for name in ("backup", "offsite"):
        with shop_in(folder / name, release, restored=True) as shop:
            write_restored(shop, backed_up, kept / name)
    with (
        postgresql.running() as server,
        shop_in(folder / "database", release, server) as shop,
    ):
        write_postgresql(shop, kept)
    write_archive(f"shop-{release}", kept)
    write_changed_rows(folder / "reopened", release)


if __name__ == "__main__":
    for name, writer in (("shop", write), ("killed", write_killed)):
        if not archive_path(f"{name}-{LATEST}").exists():
            with TemporaryDirectory() as temporary:
                writer(Path(temporary), LATEST)
