"""The copy from before an upgrade is made once, whole, and only when it is needed."""

import errno
import os
import shutil
import sqlite3
import subprocess
from contextlib import closing
from itertools import count
from pathlib import Path

import pytest

from cartnet.base import versions
from cartnet.config.configuration import parse
from cartnet.config.placement import ProcessPlan
from cartnet.ops.backups import upgrade_copy
from cartnet.ops.backups.upgrade_copy import COPY_NAME, SKIP_NAME, copy_before_upgrade
from cartnet.ops.errors import ToolError
from cartnet.replication.storage import journal, owner
from cartnet.replication.storage.owner import Owner, StartError
from cartnet.tools.init import upgrade

pytestmark = pytest.mark.standard

NAMES = ("lb0", "s1r0", "it0")
PICTURE = "ef/ef1955ae757c8b966c83248350331bd3.gif"
FILES = {
    *(f"{name}.db" for name in NAMES),
    f"it0.pictures/{PICTURE}",
    "s1r0.joined",
    "operator-password",
    "go-back.sh",
    "list_dropped_orders.py",
    "raise_order_number.py",
}


class Server:
    """The data folder of a shop with one replica per group, at the previous format."""

    def __init__(self, data, inventory_host="127.0.0.1"):
        self.data, self.copy = data, data / COPY_NAME
        self.configuration = parse(
            f"[cluster]\ndata = {data}\nsecret = {'s' * 32}\n"
            "[balancer]\nreplicas = 127.0.0.1:5001\n"
            "[shard:s1]\nreplicas = 127.0.0.1:5002\n"
            f"[inventory]\nreplicas = {inventory_host}:5003\n",
            "cartnet.ini",
        )

    def create(self):
        picture = self.data / "it0.pictures" / PICTURE
        picture.parent.mkdir(parents=True, exist_ok=True)
        for path in (
            picture,
            self.data / "s1r0.joined",
            self.data / "operator-password",
        ):
            path.write_text("1\n")
        for name in NAMES:
            (self.data / f"{name}.db").unlink(missing_ok=True)
            group = self.configuration.topology.group_of(name)
            with self.connect(name) as file:
                owner.create(file.cursor(), Owner.of("test", group, name), os.urandom)
                journal.create(file.cursor())
            self.save(name, format=versions.NEWEST - 1, release="0.6.0")
        return self

    def connect(self, name):
        file = sqlite3.connect(self.data / f"{name}.db", isolation_level=None)
        file.execute("PRAGMA synchronous = OFF")
        return closing(file)

    def save(self, name, **meta):
        with self.connect(name) as file:
            for key, value in meta.items():
                owner.save(file.cursor(), key, str(value))

    def start(self, replicas=NAMES):
        """Return the lines that a starting process prints."""
        lines = []
        copy_before_upgrade(ProcessPlan(self.configuration, replicas), lines.append)
        return lines

    def copies(self):
        return sorted(path.name for path in self.data.glob("before-*"))


def contents(folder):
    files = (path for path in folder.rglob("*") if path.is_file())
    return {str(path.relative_to(folder)): path.read_bytes() for path in files}


@pytest.fixture
def server(tmp_path):
    return Server(tmp_path / "db").create()


def test_copy_is_made_and_announced_once(server):
    before = contents(server.data)

    lines = server.start(["lb0"])

    assert lines[1].endswith(f"cartnet 0.6.0, and run: sh {server.copy}/go-back.sh")
    assert contents(server.copy).keys() == FILES
    assert server.copy.stat().st_mode & 0o077 == 0
    assert before.items() <= contents(server.data).items()
    assert (server.start(), server.copies()) == ([], [COPY_NAME])


def test_the_installer_checks_for_room(server, tmp_path, monkeypatch):
    before = contents(server.data)
    upgrade.check(server.configuration)
    usage = shutil.disk_usage(tmp_path)._replace(free=upgrade_copy.SPARE_BYTES_MIN)
    monkeypatch.setattr(shutil, "disk_usage", lambda _: usage)

    with pytest.raises(ToolError, match=f"1 MB more free space.* touch .*{SKIP_NAME}"):
        upgrade.check(server.configuration)

    assert contents(server.data) == before
    # No room is needed on several hosts, with the skip file, or for the same format.
    upgrade.check(Server(server.data, "10.0.0.2").configuration)
    (server.data / SKIP_NAME).touch()
    upgrade.check(server.configuration)
    (server.data / SKIP_NAME).unlink()
    server.save("it0", format=versions.NEWEST)
    upgrade.check(server.configuration)


def test_no_copy_for_a_new_shop(tmp_path):
    assert Server(tmp_path / "db").start() == []
    assert not (tmp_path / "db").exists()


def test_no_copy_on_several_hosts(tmp_path):
    server = Server(tmp_path, "10.0.0.2").create()
    assert (server.start(["lb0", "s1r0"]), server.copies()) == ([], [])


@pytest.mark.parametrize("marked", ["it0", "s1r0"])
def test_no_copy_once_the_upgrade_has_begun(server, marked):
    """The older release could not open a copy that includes an upgraded file."""
    server.save(marked, format=versions.NEWEST)
    assert (server.start(), server.copies()) == ([], [])


def test_later_attempts_replace_no_copy(server):
    """The older release has run again: on the same files, and then on empty ones."""
    server.start()
    first = contents(server.copy)
    del first["go-back.sh"]

    server.save("s1r0", starts=2)
    assert f"{COPY_NAME}-2/go-back.sh" in server.start()[1]
    server.create()
    assert f"{COPY_NAME}-3/go-back.sh" in server.start()[1]

    assert contents(server.copy).items() > first.items()
    assert server.start() == []


def test_other_files_are_passed_over(server):
    """A damaged replica must not block the start, nor a stray file prevent the copy."""
    shutil.copy(server.data / "it0.db", server.data / "it0-new.db")
    server.save("it0-new", format=versions.NEWEST)
    (server.data / "s2r0.db").write_bytes(b"damaged" * 1000)
    (server.data / "s3r0.db").touch()

    server.start()

    assert contents(server.copy).keys() == FILES


def test_database_on_another_disk(server, tmp_path_factory):
    """Its newest changes are in the write-ahead log beside the link's target."""
    disk, link = tmp_path_factory.mktemp("disk"), server.data / "it0.db"
    link.symlink_to(link.rename(disk / "it0.db"))
    (server.data / "s2r0.db").symlink_to(disk / "not-created-yet.db")

    with server.connect("it0") as file:
        file.execute("PRAGMA journal_mode = WAL")
        owner.save(file.cursor(), "newest", "change")
        server.start()

    with closing(sqlite3.connect(server.copy / "it0.db")) as copy:
        assert owner.read(copy.cursor())["newest"] == "change"


def test_unreadable_database_stops_the_start(server):
    (server.data / "s2r0.db").mkdir()
    with pytest.raises(StartError, match=r"s2r0\.db cannot be read.+MB free") as raised:
        server.start()
    assert "upgrade" not in str(raised.value).replace(str(server.data), "")
    assert server.copies() == []


def test_pictures_without_hard_links(server, monkeypatch):
    def link(*_):
        raise OSError(errno.EXDEV, os.strerror(errno.EXDEV))

    monkeypatch.setattr(os, "link", link)
    server.start()
    assert contents(server.copy)[f"it0.pictures/{PICTURE}"] == b"1\n"


@pytest.mark.full
def test_failure_of_each_sync(server, monkeypatch):
    """The start is refused, and leaves a whole copy or none."""
    for failing in count():
        calls = count()

        def fsync(_, calls=calls, failing=failing):
            if next(calls) == failing:
                raise OSError(errno.EIO, os.strerror(errno.EIO))

        monkeypatch.setattr(os, "fsync", fsync)
        try:
            server.start()
        except StartError:
            assert server.copies() == [] or contents(server.copy).keys() == FILES
        else:
            break
    assert failing > len(FILES)
    assert server.copies() == [COPY_NAME]


def test_too_little_space(server, monkeypatch):
    monkeypatch.setattr(upgrade_copy, "SPARE_BYTES_MIN", 2**60)
    with pytest.raises(StartError, match=r"needs [\d,]+ MB more free space") as refusal:
        server.start()
    assert server.copies() == []

    Path(str(refusal.value).partition("run: touch ")[2]).touch()

    assert server.start() == [
        f"no copy is kept, because {server.data / SKIP_NAME} exists"
    ]
    assert server.copies() == [SKIP_NAME]


def go_back(copy, installed="0.6.0"):
    """Return the script's complaint. The installed command cannot make a backup."""
    command = copy.parents[1] / "cartnet"
    command.write_text(f'#!/bin/sh\n[ $1 = --version ] && echo "cartnet {installed}"')
    command.chmod(0o700)
    script = ["sh", copy / "go-back.sh", command]
    done = subprocess.run(script, capture_output=True, text=True, check=False)
    assert done.returncode == 1
    return done.stderr


def test_script_refuses_another_release_and_other_data(server):
    server.start()
    assert go_back(server.copy) == ""
    assert "returns to cartnet 0.6.0, but" in go_back(server.copy, "9.0.0")

    server.create()

    assert "has been restored or has gone back" in go_back(server.copy)


@pytest.mark.parametrize("skips_copy", [False, True])
def test_upgrade_disables_the_scripts_of_earlier_ones(server, skips_copy):
    earlier = server.data / "before-0.9.0"  # As text, this sorts after later releases.
    earlier.mkdir()
    (earlier / "go-back.sh").write_text("#!/bin/sh\necho going back\n")
    if skips_copy:
        (server.data / SKIP_NAME).touch()

    server.start()

    assert "This script is outdated" in go_back(earlier)


@pytest.mark.parametrize(
    ("version", "refusal"),
    [(versions.V8, "Remove these from cartnet.ini: expect_data\n"), (versions.V9, "")],
)
def test_script_names_the_keys_to_remove(
    server, tmp_path, monkeypatch, version, refusal
):
    monkeypatch.chdir(tmp_path)
    for name in NAMES:
        server.save(name, format=version)
    server.start()
    (tmp_path / "cartnet.ini").write_text("expect_data = yes\n# unpaid_per_client = 1")

    assert go_back(server.copy).split("rejects some keys. ")[-1] == refusal
