"""A shop whose logs are on a full disk of their own."""

import json
import os
from contextlib import suppress
from pathlib import Path

import pytest

from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.faults.disks import mount_namespace_command
from tests.system.mail import SMALL, engine
from tests.system.owner import listed, start

__all__ = ["engine"]

EVENTS = 40


@pytest.fixture
def cluster(tmp_path, engine):
    layout, extra = ({"lb": 1}, "[shard:s1]\n") if engine else (SMALL, "")
    with temporary_cluster(
        tmp_path / "shop", layout, console=True, extra=extra, engine=engine
    ) as cluster:
        yield cluster


def start_with_small_log_disk(cluster):
    """Start the shop, and return the path by which the test reaches its logs."""
    unshare = mount_namespace_command()
    if unshare is None:
        pytest.skip("this user may not mount a small file system")
    logs = cluster.folder / "logs"
    logs.mkdir()
    mount = f'mount -t tmpfs -o size=1m,nr_inodes=100 none {logs} && exec "$@"'
    process = start(cluster, wrapper=[*unshare, "sh", "-c", mount, "sh"])
    cluster.wait_until_serving()
    return Path(f"/proc/{process.pid}/root{logs}")


def audit_on_full_disk(cluster, logs):
    with cluster.operator() as operator:
        with pytest.raises(OSError, match="No space"):
            (logs / "ballast").write_bytes(bytes(2**20))
        for price in range(1, EVENTS + 1):
            operator.call("change_item", {"item": "A", "price": price})


def audited_prices(lines):
    events = [json.loads(line) for line in lines]
    return [each["args"]["price"] for each in events if each["what"] == "change_item"]


def test_audit_events_wait_for_room(cluster):
    logs, subject = start_with_small_log_disk(cluster), cluster.folder / "logs"
    audit_on_full_disk(cluster, logs)

    problems = {(kind, f"127.0.0.1:{subject}") for kind in ("disk", "log")}
    eventually(lambda: listed(cluster) == problems, "both problems are listed")
    assert len(audited_prices((logs / "audit.log").read_text().splitlines())) < EVENTS
    errors = cluster.folder / "all.err"
    eventually(lambda: "cannot be written" in errors.read_text(), "it is printed")
    (logs / "ballast").unlink()

    eventually(lambda: not listed(cluster), "the problems end")
    lines = (logs / "audit.log").read_text().splitlines()
    assert audited_prices(lines) == [*range(1, EVENTS + 1)]


def test_stop_prints_the_unwritten_audit_events(cluster):
    logs = start_with_small_log_disk(cluster)
    audit_on_full_disk(cluster, logs)
    errors = cluster.folder / "all.err"

    with (logs / "audit.log").open() as audit:
        cluster.stop()
        written = audit.read().splitlines()

    _, _, printed = errors.read_text().partition(
        "audit.log: No space left on device.\n"
    )
    errors.write_text("")
    assert audited_prices(written + printed.splitlines()) == [*range(1, EVENTS + 1)]


def test_disk_without_free_inodes(cluster):
    logs, subject = start_with_small_log_disk(cluster), cluster.folder / "logs"

    with suppress(OSError):
        for number in range(os.statvfs(logs).f_files):
            (logs / f"ballast-{number}").touch()

    problems = {("disk", f"127.0.0.1:{subject}")}
    eventually(lambda: listed(cluster) == problems, "the disk is listed")
