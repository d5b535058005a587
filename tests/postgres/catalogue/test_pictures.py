"""Pictures in PostgreSQL, and on their way between the engines."""

import os
import shutil
from dataclasses import replace
from pathlib import Path

from cartnet.shop.pictures.store import CHUNK_BYTES
from cartnet.tools.backup import backup
from cartnet.tools.backup.picture_sources import replica_folders
from cartnet.tools.backup.restore import restore
from tests.postgres.copied_shop import CopiedShop
from tests.postgres.server import Server
from tests.shop.pictures.photos import decode, name_of, phone_photo, small
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.picture_client import download, request, upload
from tests.tools.backup.shops import add_pictured_items


def test_console_loses_its_disk(tmp_path: Path, engine: str) -> None:
    with temporary_cluster(
        tmp_path / "shop", {"lb": 1}, console=True, engine=engine, extra="[shard:s1]\n"
    ) as cluster:
        data, old = cluster.folder / "db", name_of(small(0))
        (data / "pictures").mkdir(parents=True)
        (data / "pictures" / old).write_bytes(small(0))
        cluster.start_all()
        with cluster.operator() as operator:
            name = upload(cluster, operator.session, phone_photo())
        photo = download(cluster, name)
        eventually(lambda: "are now replicated" in cluster.logs(), "the old picture")
        cluster.stop()
        shutil.rmtree(data)

        cluster.start_all()

        assert (download(cluster, name), download(cluster, old)) == (photo, small(0))
        assert decode(download(cluster, f"{name}?width=480")).size == (480, 640)
        assert request(cluster, f"/pictures/{name_of(small(1))}")[0] == 404
        assert "2 uploaded pictures\n" in cluster.tool("backup", "shop.backup").stdout


def test_copy_and_restore(shop: CopiedShop, server: Server, tmp_path: Path) -> None:
    """Pictures go from replicas into a database, a backup, a database and replicas."""
    files = [small(0), small(1), small(2).ljust(2 * CHUNK_BYTES)]
    pictures = {name_of(data): data for data in files}
    shop.files.close()
    for folder, data in zip(replica_folders(shop.source), files, strict=True):
        folder.write(name_of(data), data)
    file = tmp_path / "shop.backup"

    shop.copy()
    database = replace(shop.target, engine=shop.engine)
    backup.run(database, file, print, print, credentials=True)
    shop.engine = server.database("restored_pictures")
    restore(replace(database, engine=shop.engine), file, print, os.urandom, 2_000_000)
    shop.copy_back()

    for folder in replica_folders(shop.target):
        assert {name: folder.read(name) for name in folder.names()} == pictures


def test_copy_reports_missing_pictures(shop: CopiedShop) -> None:
    _, lost = add_pictured_items(shop.files, shop.source)
    shop.files.close()

    for report in (shop.copy(), shop.copy_back()):
        assert f"lacks pictures that are in use, 1 in all: {lost} (item b)" in report
