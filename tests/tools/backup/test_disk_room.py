"""A backup that does not fit says how much space it needs, and fills no disk."""

import re
import shutil
import tempfile
from contextlib import closing
from functools import partial
from pathlib import Path
from random import Random
from types import SimpleNamespace

import pytest
from twisted.internet.task import Clock

from cartnet.base.disk_room import NoRoom
from cartnet.config.configuration import Configuration
from cartnet.ops.backups.archive import open_backup
from cartnet.ops.backups.offsite.chain import BASE_PART_BYTES, Chain
from cartnet.ops.errors import ToolError
from cartnet.replication.storage import snapshot
from cartnet.shop.pictures.names import stem_of
from cartnet.tools.backup import backup
from tests.replication.storage.doubles import sqlite
from tests.shop.memory import counting_bytes, memory_seams
from tests.tools.backup.small_disk import errors_until_space, quiet
from tests.verification.offline.cluster_files import ClusterFiles, topology

pytestmark = pytest.mark.full

PICTURES, PICTURE_BYTES = 10, 250_000
STEP_BYTES = 512 * 1024

refusals = partial(errors_until_space, step_bytes=STEP_BYTES)


def make_shop(data: Path, pictures: int = 0) -> Configuration:
    shop = Configuration(topology(), data=data)
    shop.picture_folder.mkdir(parents=True)
    for number in range(pictures):
        picture = b"\x89PNG\r\n\x1a\n" + Random(number).randbytes(PICTURE_BYTES)
        (shop.picture_folder / f"{stem_of(picture)}.png").write_bytes(picture)
    ClusterFiles(data).close()
    return shop


def back_up(shop: Configuration, path: Path, *, share: bool = False) -> None:
    backup.run(
        shop, path, quiet, quiet, credentials=True, files=True, share_pictures=share
    )
    with open_backup(path) as written:
        assert len([*written.pictures()]) == len([*shop.picture_folder.iterdir()])


def assert_advice_is_exact(errors: list[str], folder: Path) -> None:
    """Check that each refusal asks for the space with which the command succeeded."""
    assert errors
    for steps_left, error in enumerate(reversed(errors), start=1):
        asked = re.search(rf"{folder} needs (\d+) MB more free space\. Delete", error)
        assert asked, error
        assert -STEP_BYTES < int(asked[1]) * 10**6 - steps_left * STEP_BYTES < 1.1e6


def test_other_disk_may_be_used_up(tmp_path: Path) -> None:
    shop, folder = make_shop(tmp_path / "db", PICTURES), tmp_path / "backups"
    folder.mkdir()

    errors = refusals(folder, partial(back_up, shop, folder / "a.backup"))

    assert_advice_is_exact(errors, folder)
    assert len(errors) == PICTURES * PICTURE_BYTES // STEP_BYTES + 1


def back_up_beside_the_data(shop: Configuration, *, share: bool) -> None:
    try:
        back_up(shop, shop.data / "backups" / "a.backup", share=share)
    except ToolError:
        # Only empty folders may remain.
        shared = shop.data / "backups" / "pictures"
        assert not any(path.is_file() for path in shared.rglob("*"))
        shutil.rmtree(shared, ignore_errors=True)
        raise
    assert shutil.disk_usage(shop.data).free > PICTURES * PICTURE_BYTES // 10


@pytest.mark.parametrize("share", [False, True])
def test_shops_disk_keeps_some_space(tmp_path: Path, *, share: bool) -> None:
    shop = make_shop(tmp_path / "db", PICTURES)
    (shop.data / "backups").mkdir()
    command = partial(back_up_beside_the_data, shop, share=share)

    errors = refusals(shop.data, command)

    assert_advice_is_exact(errors, shop.data / "backups")


def back_up_through(temporary: Path, shop: Configuration, path: Path) -> None:
    tempfile.tempdir = str(temporary)
    back_up(shop, path)


def test_copies_of_a_stopped_shops_files(tmp_path: Path) -> None:
    shop, temporary = make_shop(tmp_path / "db"), tmp_path / "tmp"
    temporary.mkdir()

    errors = refusals(
        temporary, partial(back_up_through, temporary, shop, tmp_path / "a.backup")
    )

    assert f"{temporary} needs" in errors[0]
    assert "set TMPDIR" in errors[0]


def take_snapshot(temporary: Path, database: Path) -> None:
    tempfile.tempdir = str(temporary)
    snapshot.SNAPSHOT_MEMORY_BYTES_MAX = 1000
    with closing(sqlite.connect(database)) as connection:
        try:
            snapshot.take(connection.cursor()).close()
        except NoRoom as error:
            raise ToolError(str(error)) from None


def test_copy_in_a_replica(tmp_path: Path) -> None:
    # SQLite reports the database's path, which need not be UTF-8.
    shop, temporary = make_shop(tmp_path / "db"), tmp_path / "tmp"
    database = shop.data.rename(tmp_path / "\udcff") / "it0.db"
    temporary.mkdir()
    with closing(sqlite.connect(database, isolation_level=None)) as connection:
        connection.execute("UPDATE machine SET group_id = ?", ["x" * 1_500_000])

    errors = refusals(temporary, partial(take_snapshot, temporary, database))

    assert_advice_is_exact(errors, temporary)
    assert "the temporary copy on the host of it0 takes 2 MB" in errors[0]
    assert len(errors) == 1_500_000 // STEP_BYTES + 1


def begin_chain(temporary: Path, size: int) -> None:
    """Copy a shop for the off-site backup, up to the first upload."""

    class Uploading(Exception):
        pass

    async def copy(writer, logs):
        writer.write_picture("a.png", bytes(size))
        writer.coverage.check_against = lambda _: []

    async def put(name, part, compress):
        raise Uploading

    tempfile.tempdir = str(temporary)
    chain = Chain(
        "shop/1",
        SimpleNamespace(log_reader=lambda: None, copy=copy),
        SimpleNamespace(on_step=lambda: None, put=put),
        Configuration(topology()),
        memory_seams(Clock(), counting_bytes()),
    )
    with pytest.raises(Uploading):
        chain.begin(is_first=False).send(None)


def test_copy_for_the_offsite_backup(tmp_path: Path) -> None:
    temporary = tmp_path / "tmp"
    temporary.mkdir()

    errors = refusals(temporary, partial(begin_chain, temporary, BASE_PART_BYTES))

    assert_advice_is_exact(errors, temporary)
    assert errors[0].startswith("A full backup's temporary copy takes 3 MB")


def test_small_offsite_backup_needs_no_disk(tmp_path: Path) -> None:
    temporary = tmp_path / "tmp"
    temporary.mkdir()

    assert refusals(temporary, partial(begin_chain, temporary, 1_000_000)) == []
