"""On a full disk, ``restore`` and ``recover`` fail cleanly with a one-line error."""

import os
import re
from functools import partial
from pathlib import Path

import msgspec
import pytest

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.replication.raft.messages import Upgrade
from cartnet.shop.pictures.names import stem_of
from cartnet.tools.backup import backup as backing_up
from cartnet.tools.backup.recovery import recover
from cartnet.tools.backup.restore import restore
from tests.tools.backup.shops import NOW, elsewhere
from tests.tools.backup.small_disk import errors_until_space, quiet
from tests.verification.offline.cluster_files import ClusterFiles, GroupFiles, topology

pytestmark = pytest.mark.full

PICTURE = b"\x89PNG\r\n\x1a\n" + bytes(100_000)
NO_SPACE = re.compile("No space left on device|disk is full|disk I/O error")


def back_up(tmp_path: Path, *pictures: bytes) -> Path:
    source_shop = Configuration(topology(), data=tmp_path / "here")
    source_shop.picture_folder.mkdir(parents=True)
    for picture in pictures:
        (source_shop.picture_folder / f"{stem_of(picture)}.png").write_bytes(picture)
    ClusterFiles(source_shop.data).close()
    backup = tmp_path / "shop.backup"
    backing_up.run(source_shop, backup, quiet, quiet, credentials=True, files=True)
    return backup


@pytest.mark.parametrize(
    ("pictures", "message"),
    [((), "free some space"), ((PICTURE,), "pictures: No space left")],
    ids=["without pictures", "with a picture"],
)
def test_restore(tmp_path: Path, pictures: tuple[bytes, ...], message: str) -> None:
    backup = back_up(tmp_path, *pictures)
    target = Configuration(elsewhere(), data=tmp_path / "there")
    target.data.mkdir()

    errors = errors_until_space(
        target.data, partial(restore, target, backup, quiet, os.urandom, NOW)
    )

    assert any(message in line for line in errors)
    assert any("disk is full; nothing was changed" in line for line in errors)
    for line in errors:
        assert NO_SPACE.search(line)
        assert str(target.data) in line


def run_recover(configuration: Configuration, source: str) -> None:
    group = configuration.topology.group("s1")
    list(recover.run(configuration, group, source, lambda: True, quiet, 1000 * NOW))


@pytest.mark.parametrize("source", ["s1r0.db", "s1r0.db.set-aside-1"])
def test_recover(tmp_path: Path, source: str) -> None:
    configuration = Configuration(topology(), data=tmp_path / "here")
    data = configuration.data
    data.mkdir()
    files = GroupFiles(data, topology().group("s1"))
    files.append(msgspec.json.encode(Upgrade(versions.NEWEST)))
    files.close()
    (data / "s1r0.db.set-aside-1").write_bytes((data / "s1r0.db").read_bytes())

    errors = errors_until_space(data, partial(run_recover, configuration, source))

    assert errors
    for line in errors:
        assert NO_SPACE.search(line)
