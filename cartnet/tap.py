"""The ``twistd cartnet`` plugin: its options and its service.

This is the only module that imports the reactor. No module-level import here may
install a reactor, or ``twistd --reactor=...`` would have no effect.

For the manual:

``twistd -n cartnet`` runs in the foreground. Without ``-n``, it runs in the background,
and the full error of a failed start is in ``logs/cartnet.log``. If cartnet cannot
start, the exit status is 1.

- Without ``--host``, the process runs the replicas at any of this machine's addresses.
- ``--admin``, ``--console``, ``--data`` and ``--logs`` override the configuration.
  ``--console`` needs the role ``all`` or ``console``, which is the web server.
- ``--port`` and ``--peers`` need ``--role``, and for a shard also ``--shard``, where
  ``shard1`` means the same as ``s1``.
- If the configuration lacks the shard of a ``--replica``, the process asks the
  balancers for that shard's addresses, unless ``--added-shard`` gives them.
- With ``--processes``, this process supervises the others, and the admin command
  ``kill`` sends SIGKILL.
- ``--sample`` does what ``cartnet sample --shop`` does, but only in a new shop. A shop
  is new if it has no orders and no saved settings, and its products are exactly the
  demo's A, B and C or exactly the samples. Its configuration must not set
  ``expect_data``, Stripe, tax, shipping or payment. Any other shop starts unchanged. If
  the loading is interrupted, the next start with ``--sample`` finishes it. The process
  must run every replica and the web server, and prints ``ready`` when it is done.
- Each process in a folder needs its own PID file, as in
  ``twistd -n --pidfile=s1r0.pid cartnet --replica s1r0``.
"""

import gc
import os
import re
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import NoReturn, override

from twisted.application.service import IService, MultiService
from twisted.python import usage
lazy from twisted.internet import reactor

from cartnet import __version__
from cartnet.base.limits import GC_THRESHOLD_OBJECTS
from cartnet.base.logs.terminal import (
    escape_unencodable_output,
    exit_with_error,
    print_error,
)
from cartnet.config.cli_options import CliOptions
from cartnet.config.configuration import JOINING, Configuration, load
from cartnet.config.placement import ProcessPlan, make_plan
from cartnet.config.sections import ConfigurationError
from cartnet.replication.cluster.topology import Group
from cartnet.replication.rpc.resolver import find_local_hosts
lazy from cartnet.ops.rehearsal import with_rehearsal
lazy from cartnet.replication.storage.owner import StartError
lazy from cartnet.server.rehearsal_lookup import join_rehearsal
lazy from cartnet.server.roles import make_service
lazy from cartnet.server.shard_lookup import fetch_shards
lazy from cartnet.server.system_environment import (
    limit_retained_memory,
    raise_descriptor_limit,
    skip_log_context,
    use_monotonic_clock,
)


class Options(usage.Options):
    """The options of ``twistd cartnet``. After parsing, ``plan`` says what to run."""

    synopsis = "[options]"
    longdesc = (
        "Run the replicas of a cartnet cluster that belong on this host. "
        "Without options, run the whole cluster in ./cartnet.ini, or the "
        "packaged demo if there is no such file."
    )
    optParameters = [  # noqa: N815, RUF012 # Twisted's own attribute
        [
            "config",
            "c",
            None,
            "The configuration file [default: ./cartnet.ini, or the demo]",
        ],
        [
            "host",
            None,
            None,
            "Run the replicas that the configuration places on this host name "
            "or address",
        ],
        [
            "shard",
            None,
            None,
            "With --role shard: run only this shard's replicas, such as s1",
        ],
        [
            "port",
            None,
            None,
            "With --peers: run the single replica that listens on this port",
        ],
        [
            "peers",
            None,
            None,
            "With --port: the other replicas of the same group, as "
            "HOST:PORT,HOST:PORT,...",
        ],
        [
            "added-shard",
            None,
            None,
            "A shard that the configuration lacks, as NAME=HOST:PORT,HOST:PORT,...",
        ],
        ["db", None, None, "The database file, if this process runs a single replica"],
        [
            "admin",
            None,
            None,
            "Where to listen for admin commands, such as "
            "tcp:8023:interface=127.0.0.1, or none to disable",
        ],
        [
            "console",
            None,
            None,
            "Where to serve the web pages and HTTP API, such as "
            "tcp:8080:interface=127.0.0.1, or none to disable",
        ],
        ["data", None, None, "The folder for the replicas' database files"],
        ["logs", None, None, "The folder for the log files"],
    ]
    optFlags = [  # noqa: N815, RUF012 # Twisted's own attribute
        ["processes", None, "Run each replica in its own process"],
        ["rehearsal", None, "Run or join only a rehearsal, never the real shop"],
        ["sample", None, "If the shop is new, fill it with the sample shop"],
    ]

    plan: ProcessPlan

    @override
    def __init__(self) -> None:
        super().__init__()
        self["role"] = []
        self["replica"] = []

    def opt_role(self, role: str) -> None:
        """The role to run: all (the default), balancer, shard, inventory or console.
        May be repeated.
        """
        self["role"].append(role)

    opt_r = opt_role

    def opt_replica(self, name: str) -> None:
        """Run only this replica, such as s1r0. May be repeated."""
        self["replica"].append(name)

    @override
    def opt_version(self) -> NoReturn:
        """Print cartnet's version and exit."""
        print(f"cartnet {__version__}")  # noqa: T201 (the option's output)
        raise SystemExit(0)

    @override
    def parseOptions(self, options: Sequence[str] | None = None) -> None:
        # twistd prints a whole page of help on a usage error. One line is clearer.
        try:
            super().parseOptions(options)
        except usage.UsageError as error:
            exit_with_error(f"{error}; see twistd cartnet --help")
        except ConfigurationError as error:
            exit_with_error(str(error))

    @override
    def parseArgs(self, *arguments: str) -> None:
        if arguments:
            raise usage.UsageError(f"unexpected argument {arguments[0]!r}")

    @override
    def postOptions(self) -> None:
        escape_unencodable_output()
        if not __debug__:
            exit_with_error(
                "python -O disables the assertions that stop a faulty "
                "replica: start without it, and without PYTHONOPTIMIZE"
            )
        configuration = load(None if self["config"] is None else Path(self["config"]))
        find = partial(find_local_hosts, wait=_wait_for_names)
        options = self._cli_options()
        configuration = _detect_rehearsal(configuration, options)
        if is_joining := self["rehearsal"] and configuration.rehearsal is None:
            configuration = replace(configuration, rehearsal=JOINING)
        self.plan = make_plan(options, configuration, find, _fetch_shards)
        if self.parent and self.parent["pidfile"]:
            _check_pidfile(Path(self.parent["pidfile"]), self.plan)
        if is_joining:
            self.plan = join_rehearsal(self.plan)

    def _cli_options(self) -> CliOptions:
        peers = self["peers"]
        if peers is not None:
            peers = tuple(peer.strip() for peer in peers.split(",") if peer.strip())
        return CliOptions(
            roles=tuple(self["role"]),
            host=self["host"],
            replicas=tuple(self["replica"]),
            shard=self["shard"],
            port=self._port(),
            peers=peers,
            db=self._path("db"),
            admin=self["admin"],
            console=self["console"],
            data=self._path("data"),
            logs=self._path("logs"),
            processes=bool(self["processes"]),
            sample=bool(self["sample"]),
            added_shard=self["added-shard"],
        )

    def _path(self, option: str) -> Path | None:
        if self[option] == "":
            raise usage.UsageError(f"--{option}: expected a path")
        return None if self[option] is None else Path(self[option])

    def _port(self) -> int | None:
        if self["port"] is None:
            return None
        if not re.fullmatch("[0-9]{1,5}", self["port"]):
            raise usage.UsageError(f"--port {self['port']!r}: expected a port number")
        return int(self["port"])


def _check_pidfile(path: Path, plan: ProcessPlan) -> None:
    """Exit if the PID file is in use, as twistd would, but with advice that fits."""
    try:
        pid = int(path.read_text("ascii"))
        os.kill(pid, 0)
    except OSError, ValueError:
        return  # twistd deals with a file that is missing, stale or invalid.
    name = (*plan.replicas, "console")[0]
    if path.name == f"{name}.pid":
        return  # This role is already running, which twistd reports.
    raise SystemExit(
        f"Another twistd server is running, PID {pid}\n"
        f"To run another role beside it, put --pidfile={name}.pid before the word"
        " cartnet.\nEach process needs its own PID file, and its own --logfile if you"
        " use that option.\nTo restart the shop instead, stop that server first."
    )


def _detect_rehearsal(
    configuration: Configuration, options: CliOptions
) -> Configuration:
    """Find out whether the data is a rehearsal, before anyone is contacted."""
    data = options.data or configuration.data
    return with_rehearsal(replace(configuration, data=data), options.db)


def _wait_for_names(hosts: Sequence[str]) -> None:
    print_error(
        f"cartnet: waiting until {', '.join(hosts)} can be resolved, to find "
        "out which replicas run on this machine"
    )


def _fetch_shards(configuration: Configuration, name: str) -> list[Group]:
    return fetch_shards(configuration, name)


def makeService(options: Options) -> IService:  # noqa: N802 (Twisted's name)
    """Create the service that runs the replicas and servers in ``options.plan``."""
    # Collect garbage less often: a full cycle search stalls a busy replica and rarely
    # finds anything. Setting this first also speeds up the imports below.
    gc.set_threshold(GC_THRESHOLD_OBJECTS)
    raise_descriptor_limit()
    limit_retained_memory()
    use_monotonic_clock(reactor)
    skip_log_context(reactor)
    twistd = options.parent or {"nodaemon": True}
    try:
        service = make_service(
            options.plan,
            reactor,
            background=not twistd["nodaemon"],
            pidfile=options.parent["pidfile"] if options.parent else None,
        )
    except (ConfigurationError, StartError) as error:
        exit_with_error(str(error))
    if twistd.get("logfile"):
        # Honour twistd's --logfile. The service replaces the application's log observer
        # only if it is a direct child, so put a MultiService in between.
        parent = MultiService()
        service.setServiceParent(parent)
        return parent
    return service
