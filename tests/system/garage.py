"""Runs Garage, an S3 server that differs from MinIO in its details, on loopback."""

import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.system.clusters import free_ports
from tests.system.conditions import eventually
from tests.system.minio import BUCKET, ENCRYPTION_KEY

GARAGE = Path(sys.prefix) / "garage" / "bin" / "garage"

ACCESS_KEY = "GK" + "1a" * 12
SECRET_KEY = "2b" * 32

needs_garage = pytest.mark.skipif(not GARAGE.exists(), reason="needs Garage")


@contextmanager
def running_garage(folder: Path) -> Iterator[str]:
    """Run a server with an empty bucket, and yield a ``[backup]`` section for it."""
    rpc, port = free_ports(2)
    folder.mkdir()
    (folder / "garage.toml").write_text(f"""
        metadata_dir = "{folder}/meta"
        data_dir = "{folder}/data"
        db_engine = "sqlite"
        replication_factor = 1
        rpc_bind_addr = "127.0.0.1:{rpc}"
        rpc_public_addr = "127.0.0.1:{rpc}"
        rpc_secret = "{"3c" * 32}"
        [s3_api]
        s3_region = "garage"
        api_bind_addr = "127.0.0.1:{port}"
    """)
    command = [GARAGE, "--config", folder / "garage.toml"]

    def run(line: str, *, check: bool = True) -> str:
        return subprocess.run(
            [*command, *line.split()], capture_output=True, text=True, check=check
        ).stdout

    server = subprocess.Popen([*command, "server"], stderr=subprocess.DEVNULL)
    try:
        eventually(lambda: "HEALTHY" in run("status", check=False), "Garage", pause=0.2)
        run(f"layout assign --zone here --capacity 1G {run('node id --quiet')[:16]}")
        run("layout apply --version 1")
        run("bucket create backups")
        run(f"key import --yes {ACCESS_KEY} {SECRET_KEY}")
        run(f"bucket allow --read --write --key {ACCESS_KEY} backups")
        yield (
            f"[backup]\nbucket = {BUCKET}\nendpoint = http://127.0.0.1:{port}\n"
            f"region = garage\naccess_key = {ACCESS_KEY}\nsecret_key = {SECRET_KEY}\n"
            f"encryption_key = {ENCRYPTION_KEY}\n"
        )
    finally:
        server.kill()
        server.wait()
