"""Backups and certificates on the operator's page and in ``/metrics``."""

import shutil
import time
from pathlib import Path

from playwright.sync_api import Browser, expect

from cartnet.tools.certificates import create_missing
from tests.browser.browsers import ShopHelper, open_browsers, violations
from tests.browser.operator_page import open_page
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.https import REQUIRED
from tests.system.probes import metrics

DAY = 86_400
AGE = ("cartnet_backup_age_seconds",)
EXPIRY = "cartnet_certificate_expiry_timestamp_seconds"


def start_replicas(cluster: ProcessCluster) -> None:
    cluster.start("all", "--console", "none")
    cluster.wait_until_serving()


def test_separate_console_reports_backups_and_certificates(
    chromium: Browser, tmp_path: Path
) -> None:
    """A console without replicas reports a failing backup, and then a good one.

    When the data folder is lost, it warns, and the last good backup is kept.
    """
    groups, extra = {"lb": 1, "s1": 1, "it": 1}, "[backup]\nfolder = daily\nkeep = 1\n"
    with temporary_cluster(tmp_path / "shop", groups, extra=extra) as cluster:
        cluster.tls = REQUIRED
        cluster.configure(extra=extra)
        create_missing(cluster.folder / "certs", "test", ["s1r0"], 10)
        create_missing(
            cluster.folder / "certs", "test", [*cluster.addresses, "console"], 700
        )
        daily = cluster.folder / "daily"
        daily.write_text("a file is in the folder's place")
        start_replicas(cluster)
        listen = f"tcp:{cluster.console_port}:interface=127.0.0.1"
        cluster.start("console", "--role", "console", "--console", listen)
        eventually(lambda: metrics(cluster).get(("cartnet_backup_failing",)), "failure")
        eventually(
            lambda: sum(key[:2] == (EXPIRY, "replica") for key in metrics(cluster)) > 3,
            "all four certificates are reported",
        )

        found = metrics(cluster)
        assert found[AGE] == float("inf")
        assert 9 * DAY < found[EXPIRY, "replica", "s1r0"] - time.time() <= 10 * DAY
        expiring = {
            key[1:]: value
            for key, value in found.items()
            if key[0] == "cartnet_certificate_expiring"
        }
        assert [key for key in expiring if expiring[key]] == [("replica", "s1r0")]
        assert sorted(kind for kind, _ in expiring) == ["authority", *["replica"] * 4]

        with (
            cluster.operator() as operator,
            open_browsers(chromium, cluster) as browsers,
        ):
            page = open_page(browsers, ShopHelper(cluster, operator))
            notice = page.get_by_role("region", name="Needs attention")
            indicator = page.locator('[data-light="backups"]')
            expect(notice).to_contain_text("daily: Not a directory (host of lb0)")
            expect(notice).to_contain_text("certificate of s1r0 expires in 9 days")
            expect(indicator).to_have_attribute("data-tone", "bad")
            expect(page.locator('[data-light="offsite"]')).to_contain_text(
                "No off-site backup"
            )
            page.get_by_text("All certificates").click()
            expect(page.get_by_text("Authority CN=cartnet test")).to_be_visible()
            assert violations(page) == []

            cluster.stop("all")
            daily.unlink()
            start_replicas(cluster)
            expect(indicator).to_have_attribute("data-tone", "ok")
            expect(indicator).to_contain_text("Last good backup")
            expect(notice).not_to_contain_text("fail")

        [good] = daily.iterdir()
        cluster.stop("all")
        shutil.rmtree(cluster.folder / "db")
        start_replicas(cluster)

        def warned_and_backed_up() -> bool:
            samples = metrics(cluster)
            return samples.get(("cartnet_backup_warnings",)) == 1 and samples[AGE] < DAY

        eventually(warned_and_backed_up, "the empty shop is backed up")
        cluster.stop()
        assert good.exists()
        assert len([*daily.iterdir()]) == 2


def test_offsite_backup(chromium: Browser, tmp_path: Path) -> None:
    """The page shows that the bucket fails, and then that it is up to date."""
    bucket = tmp_path / "bucket"
    bucket.write_text("a file is in the folder's place")
    extra = f"[backup]\nbucket = file://{bucket}\nencryption_key = {'5a' * 32}\n"
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(
        tmp_path / "shop", groups, console=True, extra=extra
    ) as cluster:
        cluster.start_all()
        with (
            cluster.operator() as operator,
            open_browsers(chromium, cluster) as browsers,
        ):
            page = open_page(browsers, ShopHelper(cluster, operator))
            notice = page.get_by_role("region", name="Needs attention")
            indicator = page.locator('[data-light="offsite"]')
            expect(notice).to_contain_text(f"{bucket} is not up to date")
            expect(indicator).to_have_attribute("data-tone", "bad")
            expect(page.locator('a[data-view="cluster"]')).to_have_attribute(
                "title", "1 problem"
            )
            assert violations(page) == []

            bucket.unlink()
            bucket.mkdir()

            expect(indicator).to_have_attribute("data-tone", "ok")
            expect(notice).to_be_hidden()
        cluster.stop()
