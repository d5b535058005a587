"""Runs PgBouncer in front of a database."""

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress

import psycopg
import pytest

from tests.postgres.server import Server, folder
from tests.system.clusters import free_ports
from tests.system.conditions import eventually

POOL_SIZE = 4
"""Fewer sessions than the processes have connections, so that they share them."""

SETTINGS = """
[databases]
* = host=127.0.0.1 port={server} user=postgres
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
default_pool_size = {size}
server_round_robin = 1
server_login_retry = 1
"""


@contextmanager
def pgbouncer(server: Server, engine: str) -> Iterator[str]:
    """Run PgBouncer in front of a database, and provide its URL."""
    program = shutil.which("pgbouncer") or shutil.which("pgbouncer", path="/usr/sbin")
    if program is None:
        pytest.skip("there is no PgBouncer here")
    (port,) = free_ports(1)
    address = engine.replace(f":{server.port}/", f":{port}/")

    def is_up() -> bool:
        with suppress(psycopg.OperationalError), psycopg.connect(address):
            return True
        return False

    with folder() as path:
        settings = path / "pgbouncer.ini"
        settings.write_text(
            SETTINGS.format(server=server.port, port=port, size=POOL_SIZE)
        )
        with subprocess.Popen([program, "-q", settings], user=server.user) as pooler:
            try:
                eventually(is_up, "PgBouncer answers")
                yield address
            finally:
                pooler.kill()
