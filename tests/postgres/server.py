"""Runs a private PostgreSQL server from the binaries installed on this machine."""

import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from tests.system.clusters import free_ports
from tests.system.conditions import eventually


def _find_binaries() -> Path | None:
    """Return the folder that ``POSTGRESQL_BIN`` names, or Debian's newest."""
    if chosen := os.environ.get("POSTGRESQL_BIN"):
        return Path(chosen)
    return max(Path("/usr/lib/postgresql").glob("*/bin"), default=None)


BIN = _find_binaries()


class Server:
    """One PostgreSQL node, whose data directory is ``folder/node``."""

    def __init__(self, folder: Path, port: int, node: str = "n0") -> None:
        assert BIN is not None
        self.bin, self.folder, self.port, self.node = BIN, folder, port, node
        # PostgreSQL refuses to run as root.
        self.user = "postgres" if os.geteuid() == 0 else None

    def run(self, command: str, *options: str, text: str = "") -> str:
        done = subprocess.run(
            [str(self.bin / command), *options],
            input=text,
            cwd=self.folder,
            user=self.user,
            env={"PATH": os.environ["PATH"], "LC_ALL": "C"},
            capture_output=True,
            text=True,
            check=False,
        )
        assert not done.returncode, f"{command}: {done.stderr}"
        return done.stdout

    @property
    def has_icu(self) -> bool:
        """Whether a database can have an ICU collation, which needs version 15."""
        return "--icu-locale" in self.run("initdb", "--help")

    def initialise(self, settings: str = "") -> None:
        """Run initdb, with a linguistic collation as most real databases have."""
        text = ["--encoding=UTF8", "--locale=C", "--no-sync"]
        if self.has_icu:
            text += ["--locale-provider=icu", "--icu-locale=en-US"]
        self.run("initdb", "-D", self.node, "-U", "postgres", "--auth=trust", *text)
        self.configure(
            f"unix_socket_directories = '{self.folder}'\nmax_connections = 200\n"
            f"listen_addresses = '127.0.0.1'\nport = {self.port}\n{settings}"
        )

    def configure(self, settings: str) -> None:
        """Append settings, which take effect at the next start or reload."""
        with (self.folder / self.node / "postgresql.conf").open("a") as file:
            file.write(settings)

    def control(self, action: str, *options: str) -> None:
        log = f"{self.node}.log"
        self.run("pg_ctl", "-D", self.node, "-w", "-l", log, action, *options)

    def back_up_to(self, other: Server, *options: str) -> None:
        """Create another node's data directory from a base backup of this one."""
        source = f"host={self.folder} port={self.port} user=postgres"
        source += f" application_name={other.node}"
        options += ("--checkpoint=fast", "--no-sync")
        self.run("pg_basebackup", "-D", other.node, "-d", source, *options)
        other.configure(f"port = {other.port}\n")

    def replicate_to(self, standbys: Sequence[Server]) -> None:
        """Start standbys, and make every commit wait for one of them."""
        for standby in standbys:
            self.back_up_to(standby, "--write-recovery-conf")
            standby.control("start")
        names = ", ".join(standby.node for standby in standbys)
        self.configure(f"synchronous_standby_names = 'ANY 1 ({names})'\n")
        self.control("reload")
        sync = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"
        eventually(
            lambda: self.sql(sync).strip() == str(len(standbys)), "synchronous standbys"
        )

    @property
    def is_running(self) -> bool:
        return (self.folder / self.node / "postmaster.pid").exists()

    def sql(self, text: str, database: str = "postgres") -> str:
        options = ("-qAt", "-v", "ON_ERROR_STOP=1", "-d", database)
        return self.run("psql", *self.target, *options, text=text)

    @property
    def target(self) -> tuple[str, ...]:
        return "-h", str(self.folder), "-p", str(self.port), "-U", "postgres"

    def database(self, name: str, options: str = "") -> str:
        """Create an empty database, and return its URL."""
        self.sql(f'CREATE DATABASE "{name}" {options}')
        return f"postgresql://postgres@127.0.0.1:{self.port}/{name}"


@contextmanager
def folder() -> Iterator[Path]:
    """Provide a directory that the postgres user can write to, unlike pytest's."""
    path = Path(tempfile.mkdtemp())
    if os.geteuid() == 0:
        shutil.chown(path, "postgres")
    try:
        yield path
    finally:
        shutil.rmtree(path)


@contextmanager
def pair() -> Iterator[tuple[Server, Server]]:
    """Run a server, and provide a second node that has no files yet."""
    with running() as first:
        second = Server(first.folder, *free_ports(1), "n1")
        try:
            yield first, second
        finally:
            if second.is_running:
                second.control("stop", "-m", "immediate")


@contextmanager
def running() -> Iterator[Server]:
    """Run a server with fsync off, since its data need not survive a power cut."""
    with folder() as path:
        server = Server(path, *free_ports(1))
        server.initialise("fsync = off\n")
        server.control("start")
        try:
            yield server
        finally:
            if server.is_running:
                server.control("stop", "-m", "immediate")
