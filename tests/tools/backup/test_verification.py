"""``cartnet backup --verify``."""

import zipfile
from collections.abc import Iterator
from pathlib import Path

import msgspec
import pytest
from twisted.internet.task import Clock
from twisted.python.failure import Failure

from cartnet.ops.backups.archive import BackupWriter
from cartnet.ops.backups.completeness import groups_in_copy_order
from cartnet.replication.replica.backup_source import BackupSource
from cartnet.tools.backup.archive_file import create_archive
from cartnet.tools.main import main
from tests.verification.offline.cluster_files import ClusterFiles, topology

pytestmark = pytest.mark.full

Output = pytest.CaptureFixture[str]
BACKUP = Path("shop.backup")


@pytest.fixture
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[ClusterFiles]:
    """A shop's files outside the working folder, which has no configuration."""
    for name in ("shop", "work"):
        (tmp_path / name).mkdir()
    monkeypatch.chdir(tmp_path / "work")
    files = ClusterFiles(tmp_path / "shop")
    yield files
    files.close()


def back_up(files: ClusterFiles, without: str = "") -> None:
    """Write a backup as release 0.5.0 did, even if it lacks a group."""
    with create_archive(BACKUP) as archive:
        writer = BackupWriter(archive, credentials=True)
        for group in groups_in_copy_order(topology()):
            if group.name == without:
                continue
            copies = BackupSource(
                files.groups[group.name].storages[group.names[0]],
                Clock(),
                Failure.raiseException,
            )
            taken = copies.take("mine").taken
            assert taken is not None
            for part in range(taken.parts):
                rows = msgspec.json.decode(copies.read("mine", part).rows)
                writer.write(rows, group.kind)
            writer.end(group, taken.index, taken.version, taken.digest)
            copies.stop()
        writer.finish("demo", 2_000_000)


def refusal(capsys: Output) -> str:
    assert main(["backup", "--verify", str(BACKUP)]) == 1
    out, err = capsys.readouterr()
    assert out == ""
    return err


def test_good(files: ClusterFiles, capsys: Output) -> None:
    """Verifying prints the backup's contents and leaves no files behind."""
    back_up(files)

    assert main(["backup", "--verify", str(BACKUP)]) == 0

    out, err = capsys.readouterr()
    assert out.startswith("shop.backup can be restored: 3 users, 3 items, 7 orders,")
    assert "made 1970-01-24 03:33:20 UTC" in out
    assert (err, [*Path().iterdir()]) == ("", [BACKUP])


def test_missing_shard(files: ClusterFiles, capsys: Output) -> None:
    back_up(files, without="s2")

    assert "it lacks shards that have user accounts: s2" in refusal(capsys)


def test_truncated(files: ClusterFiles, capsys: Output) -> None:
    back_up(files)
    BACKUP.write_bytes(BACKUP.read_bytes()[:-30])

    assert "is damaged, or is not a backup" in refusal(capsys)


def test_altered(files: ClusterFiles, capsys: Output) -> None:
    """A changed row is found although the archive's own checksums are right."""
    back_up(files)
    with zipfile.ZipFile(BACKUP) as archive:
        parts = {name: archive.read(name) for name in archive.namelist()}
    with zipfile.ZipFile(BACKUP, "w") as archive:
        for name, data in parts.items():
            archive.writestr(name, data.replace(b'"ann"', b'"eve"'))

    assert "is damaged: s1" in refusal(capsys)


def test_no_file(files: ClusterFiles, capsys: Output) -> None:
    """A mistyped name is an error, and no backup is written under it."""
    assert "No such file" in refusal(capsys)
    assert not BACKUP.exists()
