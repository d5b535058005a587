"""Pictures in backups: shared ones, and missing ones."""

import os
import shutil
from pathlib import Path

import pytest

from cartnet.config.configuration import Configuration
from cartnet.ops.backups import archive
from cartnet.ops.errors import ToolError
from cartnet.shop.settings.commands import SaveSettings
from cartnet.tools.backup import backup
from cartnet.tools.backup.picture_sources import replica_folders
from cartnet.tools.backup.restore import restore
from cartnet.tools.backup.verification import verify
from tests.shop.pictures.photos import name_of, small
from tests.tools.backup.shops import NOW, add_pictured_items
from tests.tools.backup.small_disk import quiet
from tests.verification.offline.cluster_files import ClusterFiles, topology

pytestmark = pytest.mark.full


def test_shared_pictures(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(archive, "SHARED_PICTURES_CHECK_DAYS", 1)
    shop = Configuration(topology(), data=tmp_path / "here")
    shop.data.mkdir()
    ClusterFiles(shop.data).close()
    names = [name_of(small(number)) for number in range(3)]
    file = tmp_path / "2.backup"
    shared = archive.shared_folder(file)

    def back_up(number: int) -> None:
        replica_folders(shop)[number].write(names[number], small(number))
        path = tmp_path / f"{number}.backup"
        backup.run(
            shop, path, quiet, quiet, credentials=True, files=True, share_pictures=True
        )

    def restore_into(name: str) -> tuple[str, set[str]]:
        target = Configuration(topology(), data=tmp_path / name)
        report = restore(target, file, quiet, os.urandom, NOW)
        return report, set(replica_folders(target)[1].names())

    back_up(0)
    first_copy = shared.file(names[0]).stat().st_ino
    back_up(1)
    shared.file(names[1]).write_bytes(b"damaged")
    back_up(2)

    assert shared.file(names[0]).stat().st_ino == first_copy
    assert "3 uploaded pictures" in verify(file, quiet, quiet, os.urandom, NOW)[0]
    with archive.open_backup(file) as opened:
        assert opened.contents.format == 2, "release 0.5.0 must refuse it"
    assert restore_into("all")[1] == set(names)

    shared.file(names[2]).unlink()
    with pytest.raises(ToolError, match="lacks an intact copy of 1 picture"):
        verify(file, quiet, quiet, os.urandom, NOW)
    report, restored = restore_into("some")
    assert (names[2] in report, restored) == (True, set(names[:2]))

    shutil.rmtree(shared.path)
    with pytest.raises(ToolError, match="copy that folder too"):
        restore_into("none")


def test_missing_picture_is_reported(tmp_path: Path) -> None:
    shop = Configuration(topology(), data=tmp_path / "here")
    shop.data.mkdir()
    files = ClusterFiles(shop.data)
    kept, lost = add_pictured_items(files, shop)
    logo = name_of(small(2))
    settings = f'{{"logo": "{logo}"}}'
    files.groups["it"].propose(SaveSettings(None, None, 0, settings, "", "boss"))
    files.close()
    file, warnings = tmp_path / "shop.backup", list[str]()

    backup.run(shop, file, quiet, warnings.append, credentials=True, files=True)
    verify(file, quiet, warnings.append, os.urandom, NOW)
    target = Configuration(topology(), data=tmp_path / "there")
    report = restore(target, file, quiet, os.urandom, NOW)

    expected = (
        "the backup lacks pictures that are in use, 2 in all:"
        f" {logo} (logo), {lost} (item b)"
    )
    assert warnings == [expected, expected]
    assert f"Warning: {expected}\n" in report
    with archive.open_backup(file) as opened:
        contents = opened.contents
    assert contents.pictures == (kept,)
    assert set(contents.missing_pictures or ()) == {logo, lost}
    assert contents.format == 1, "release 0.5.0 can read it"
