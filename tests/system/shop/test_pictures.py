"""Pictures in real clusters: lost hosts and backups."""

import shutil
import socket
import zipfile
from functools import partial
from pathlib import Path

from cartnet.shop.pictures.folder import PictureFolder
from tests.shop.pictures.photos import (
    CAMERA,
    decode,
    is_red,
    name_of,
    phone_photo,
    small,
)
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.conditions import eventually
from tests.system.customers import RetryingClient
from tests.system.picture_client import download, request, upload

PASSWORD = "of the operator"
SETTINGS = f"[operator]\npassword = {PASSWORD}\n"
THREE_HOSTS = {"lb": 3, "s1": 3, "it": 3}


def start_host(cluster: ProcessCluster, host: int, *, console: bool = False) -> None:
    """Run one replica of each group, with a data folder of their own."""
    options = [f"--replica={cluster.members(group)[host]}" for group in cluster.groups]
    common = "--data", f"host{host}", "--admin", "none"
    cluster.start(f"host{host}", *options, *common)
    if console:
        cluster.start(f"console{host}", "--role", "console", *common)
        eventually(partial(is_listening, cluster), "the console")


def is_listening(cluster: ProcessCluster) -> bool:
    cluster.check_running()
    try:
        return bool(request(cluster, "/healthz"))
    except ConnectionError:
        return False


def log_in(cluster: ProcessCluster) -> RetryingClient:
    operator = RetryingClient("operator", cluster.balancers, PASSWORD)
    operator.log_in()
    return operator


def wait_for_copies(cluster: ProcessCluster, pictures: dict[str, bytes]) -> None:
    folders = [
        PictureFolder(cluster.folder / f"host{host}" / f"it{host}.pictures")
        for host in range(3)
    ]
    eventually(
        lambda: all(each.read(name) for each in folders for name in pictures),
        "every host to have every picture",
        pause=0.2,
    )


def test_wiped_host(tmp_path: Path) -> None:
    """The host that took the uploads is lost, while another one has missed them."""
    with temporary_cluster(
        tmp_path / "shop", THREE_HOSTS, console=True, extra=SETTINGS
    ) as cluster:
        for host in range(3):
            start_host(cluster, host, console=host == 0)
        cluster.wait_until_serving()
        for group in cluster.groups:
            cluster.wait_until_caught_up(group)
        cluster.kill("host2")
        with log_in(cluster) as operator:
            photo = upload(cluster, operator.session, phone_photo())
            pictures = {upload(cluster, operator.session, small(0)): small(0)}
            pictures[photo] = download(cluster, photo)
            lost = name_of(small(1))
            operator.call("change_item", {"item": "A", "picture": photo})
            operator.call("change_item", {"item": "B", "picture": lost})
        assert CAMERA.encode() not in pictures[photo]
        assert decode(pictures[photo]).size == (3024, 4032)
        cluster.kill("host0", "console0")
        shutil.rmtree(cluster.folder / "host0")

        start_host(cluster, 2, console=True)
        cluster.wait_until_serving()

        assert {name: download(cluster, name) for name in pictures} == pictures
        thumbnail = decode(download(cluster, f"{photo}?width=160"))
        assert thumbnail.size == (160, 213)
        assert is_red(thumbnail, 0.9, 0.1)
        backup = cluster.tool("backup", "shop.backup")
        assert "2 uploaded pictures\n" in backup.stdout
        assert backup.stderr.endswith(f"1 in all: {lost} (item B)\n")
        with zipfile.ZipFile(cluster.folder / "shop.backup") as archive:
            assert {n: archive.read(f"pictures/{n}") for n in pictures} == pictures
        start_host(cluster, 0)
        wait_for_copies(cluster, pictures)


def test_abandoned_download(tmp_path: Path) -> None:
    """A client that leaves in the middle of a picture causes no error in the log."""
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(tmp_path / "shop", groups, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            name = upload(cluster, operator.session, phone_photo())
        with socket.create_connection(("127.0.0.1", cluster.console_port)) as client:
            client.sendall(f"GET /pictures/{name} HTTP/1.1\r\n".encode())
            client.sendall(b"Host: 127.0.0.1\r\n\r\n")
            assert client.recv(12) == b"HTTP/1.1 200"
            whole = download(cluster, name)  # Meanwhile the first download stalls.

        assert download(cluster, name) == whole
        cluster.stop()
