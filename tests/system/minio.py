"""Runs MinIO, an S3 server, on loopback or in a network namespace."""

import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.system.clusters import free_ports
from tests.system.conditions import eventually

MINIO = Path(sys.prefix) / "minio" / "bin" / "minio"

ACCESS_KEY = "the-access-key"
SECRET_KEY = "the secret key"
ENCRYPTION_KEY = "5e" * 32
BUCKET = "s3://backups/my/shop"

needs_minio = pytest.mark.skipif(not MINIO.exists(), reason="needs MinIO")


class Minio:
    """A server with the empty bucket ``backups``."""

    def __init__(self, folder: Path, host: str) -> None:
        (port,) = free_ports(1)
        self.endpoint = f"http://{host}:{port}"
        self.process = subprocess.Popen(
            [MINIO, "server", "--quiet", "--address", f"{host}:{port}", folder],
            env={
                "HOME": str(folder.parent),
                "MINIO_ROOT_USER": ACCESS_KEY,
                "MINIO_ROOT_PASSWORD": SECRET_KEY,
                "MINIO_BROWSER": "off",
                "MINIO_UPDATE": "off",
            },
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )

    def settings(self, **changes: object) -> str:
        """Return a ``[backup]`` section for this server."""
        values = {
            "bucket": BUCKET,
            "endpoint": self.endpoint,
            "access_key": ACCESS_KEY,
            "secret_key": SECRET_KEY,
            "encryption_key": ENCRYPTION_KEY,
            **changes,
        }
        lines = (f"{key} = {value}\n" for key, value in values.items() if value)
        return f"[backup]\n{''.join(lines)}"

    def request(self, method: str, path: str) -> bool:
        """Send a request with curl, and return whether it succeeded."""
        signature = (
            "--aws-sigv4",
            "aws:amz:us-east-1:s3",
            "-u",
            f"{ACCESS_KEY}:{SECRET_KEY}",
        )
        command = ["curl", "-sf", "-X", method, *signature, f"{self.endpoint}/{path}"]
        return subprocess.run(command, capture_output=True, check=False).returncode == 0

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """Accept connections, but answer no request."""
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)


@contextmanager
def running_minio(folder: Path, host: str = "127.0.0.1") -> Iterator[Minio]:
    server = Minio(folder, host)
    try:
        eventually(lambda: server.request("PUT", "backups"), "MinIO", pause=0.2)
        yield server
    finally:
        server.process.kill()
        server.process.wait()
