"""Starts a shop in the layouts that owners run, with the settings of a public shop."""

import compileall
import io
from collections.abc import Iterator, Mapping
from configparser import ConfigParser
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final, Protocol

from tests.benchmark import load
from tests.benchmark.postgresql import SETTINGS
from tests.benchmark.shop import HERE, checked_cluster, wait_until_settled
from tests.postgres import server
from tests.system.clusters import ProcessCluster, free_ports
from tests.system.conditions import eventually

DOMAIN: Final = "shop.example"
ONE_SERVER: Final = {"lb": 1, "s1": 1, "it": 1}
HOSTS: Final = ("127.0.0.1", "127.0.0.2", "127.0.0.3")


def precompile(source: Path) -> None:
    """Compile a source tree as pip does, since that would cost each start memory."""
    compileall.compile_dir(source / "cartnet", quiet=1)


def initial_settings(cluster: ProcessCluster, *, start_closed: bool = False) -> str:
    """Return the web server's, shop's and backup's sections of ``cartnet init``."""
    done = cluster.tool("init", "--domain", DOMAIN, "initial")
    assert not done.returncode, done.stderr
    settings = ConfigParser(interpolation=None)
    settings.read(cluster.folder / "initial" / "cartnet.ini")
    for section in set(settings.sections()) - {"console", "shop", "backup"}:
        settings.remove_section(section)
    settings["console"]["listen"] = f"tcp:{cluster.console_port}:interface=127.0.0.1"
    if not start_closed:
        settings.remove_option("shop", "start_closed")
    settings["backup"]["folder"] = "backups"
    settings.write(text := io.StringIO())
    return text.getvalue()


@contextmanager
def configured(
    groups: Mapping[str, int], source: Path = HERE, **options: Any
) -> Iterator[ProcessCluster]:
    """Yield a new cluster with a public shop's settings, which is not yet started."""
    precompile(source)
    with (
        # A scheduled backup can outlive the killed server, and still write its log.
        TemporaryDirectory(ignore_cleanup_errors=True) as folder,
        checked_cluster(ProcessCluster(Path(folder), groups, **options)) as cluster,
    ):
        cluster.environment = {"PYTHONPATH": str(source)}
        cluster.configure(extra=f"chaos = yes\n{initial_settings(cluster)}")
        yield cluster


def wait_until_ready(cluster: ProcessCluster) -> None:
    """Wait until the web server reaches every group."""
    probe = iter(lambda: b"GET /readyz HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", None)

    def is_ready() -> bool:
        cluster.check_running()
        return load.is_acknowledged(cluster.console_port, probe, load.read_http)

    eventually(is_ready, "the shop is ready", 0.1)


@contextmanager
def one_server(source: Path = HERE) -> Iterator[ProcessCluster]:
    """Run the layout of ``cartnet init``: one process, and one replica per group."""
    with configured(ONE_SERVER, source) as cluster:
        cluster.start("all", "--role", "all")
        wait_until_ready(cluster)
        yield cluster


@contextmanager
def replicas(source: Path = HERE) -> Iterator[ProcessCluster]:
    """Run three processes with one replica of each group, and a web server.

    Each of the three is named after its inventory replica. The first has the
    admin port.
    """
    groups = dict.fromkeys(ONE_SERVER, len(HOSTS))
    with configured(groups, source, hosts=HOSTS * len(groups)) as cluster:
        roles = ("--role", "balancer", "--role", "shard", "--role", "inventory")
        for name, host in zip(cluster.members("it"), HOSTS, strict=True):
            admin = () if host == HOSTS[0] else ("--admin", "none")
            cluster.start(name, "--host", host, *roles, *admin)
        cluster.start("console", "--role", "console")
        wait_until_settled(cluster)
        wait_until_ready(cluster)
        yield cluster


@contextmanager
def postgresql(source: Path = HERE) -> Iterator[ProcessCluster]:
    """Run one process on one PostgreSQL server, which syncs every commit."""
    with server.folder() as folder:
        database = server.Server(folder, *free_ports(1))
        database.initialise(SETTINGS)
        database.control("start")
        try:
            engine = database.database("shop")
            with configured({"lb": 1, "s1": 1}, source, engine=engine) as cluster:
                cluster.start("all", "--role", "all")
                wait_until_ready(cluster)
                yield cluster
        finally:
            database.control("stop", "-m", "immediate")


class Layout(Protocol):
    """A function that runs a shop from the source tree at ``source``."""

    def __call__(
        self, source: Path = HERE
    ) -> AbstractContextManager[ProcessCluster]: ...


LAYOUTS: Final[dict[str, Layout]] = {
    "one-server": one_server,
    "replicas": replicas,
    "postgresql": postgresql,
}
