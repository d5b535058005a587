"""A cluster of real replicas in a simulated world, one replica per host."""

import sqlite3
from collections.abc import Awaitable, Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from hashlib import sha256
from random import Random
from typing import Any, Final, cast

import msgspec
from twisted.internet.defer import Deferred, ensureDeferred, maybeDeferred
from twisted.logger import ILogObserver, LogEvent, Logger, globalLogPublisher
from twisted.python.failure import Failure
from zope.interface import implementer

from cartnet.base.environment import Environment
from cartnet.base.limits import STARTUP_SCRUB_BYTES_MAX
from cartnet.base.logs.loggers import Logs
from cartnet.base.process_clock import ProcessClock
from cartnet.config.configuration import Configuration, parse
from cartnet.config.placement import ProcessPlan
from cartnet.config.shop import Terms
from cartnet.replication.client.discovery import Discovery
from cartnet.replication.client.group import GroupClient
from cartnet.replication.cluster.membership_view import MembershipView
from cartnet.replication.cluster.topology import Group, Member, group_of_addresses
from cartnet.replication.raft.messages import ClusterConfiguration
from cartnet.replication.replica.replica import Replica
from cartnet.replication.rpc.requests import Request
from cartnet.replication.storage.owner import StartError
from cartnet.replication.storage.schema import OWN_TABLES
from cartnet.replication.storage.traces import START_EMPTY_SUFFIX
from cartnet.server.clients import group_clients
from cartnet.server.replicas import ReplicaFactory
from cartnet.shop.accounts.passwords import SALT_BYTES
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.payments.records import PaymentRecords
from cartnet.shop.payments.stripe.service import make_stripe_service
from cartnet.shop.shards.clients import ShardClients
from cartnet.shop.shards.follower import ShardMap
from cartnet.verification.simulator.network import NetworkLink
from cartnet.verification.simulator.options import OPERATOR_PASSWORD
from cartnet.verification.simulator.release import Release
from cartnet.verification.simulator.stripe import SHOP_URL, SimulatedStripe
from cartnet.verification.simulator.world import World
from cartnet.verification.workload.findings import GuaranteeViolation, Tally

SMALL_CONFIGURATION = f"""
[cluster]
name = simulated
data = nowhere
secret = a secret of simulated replicas only

[balancer]
replicas = 10.0.0.1:8005 10.0.0.2:8005 10.0.0.3:8005

[shard:s1]
replicas = 10.0.1.1:5005 10.0.1.2:5005 10.0.1.3:5005

[inventory]
replicas = 10.0.2.1:7105 10.0.2.2:7105 10.0.2.3:7105

[operator]
password = {OPERATOR_PASSWORD}
"""

CALL_SECONDS_MAX = 30.0
"""The longest that a test waits for an API call. Calls time out sooner by themselves,
so reaching this limit indicates a bug.
"""

OLD_CLIENT_FRACTION: Final = 0.3
"""The fraction of customers that use the old release's client during an upgrade."""


class QuickHasher:
    """A fast, insecure password hasher that keeps simulations quick."""

    dummy: Final = "-"

    def hash(self, password: str, salt: bytes) -> str:
        return salt.hex() + sha256(salt + password.encode()).hexdigest()

    def verify(self, password_hash: str, password: str) -> bool:
        if password_hash == self.dummy:
            return False
        salt = bytes.fromhex(password_hash[: 2 * SALT_BYTES])
        return password_hash == self.hash(password, salt)


class SimulatedLogs:
    """Stands in for ``Logs``: provides replicas' loggers and collects their output.

    :ivar lines: every logged line, with its simulated time.
    :ivar failures: the failures that were logged.
    :ivar trace: an optional callback that also receives each line.
    """

    def __init__(self, world: World) -> None:
        self._world = world
        self.lines: list[str] = []
        self.failures: list[Failure] = []
        self.trace: Callable[[str], None] | None = None

    def replica_logger(self, name: str, term: Callable[[], int]) -> Logger:
        def observe(event: LogEvent) -> None:
            text = str(event["log_format"]).format(**event)
            line = f"{self._world.clock.seconds():.3f} {name} term={term()} {text}"
            self.lines.append(line)
            if self.trace is not None:
                self.trace(line)
            if event.get("log_failure") is not None:
                self.failures.append(event["log_failure"])

        return Logger(namespace=name, observer=cast("Any", observe))

    @contextmanager
    def collect_unhandled_errors(self) -> Iterator[None]:
        """Also collect the failures that Twisted logs while the context is active.

        Twisted logs an unhandled error when its Deferred is garbage-collected.
        """

        @implementer(ILogObserver)
        def observe(event: LogEvent) -> None:
            if event.get("log_failure") is not None:
                self.failures.append(event["log_failure"])

        globalLogPublisher.addObserver(observe)
        try:
            yield
        finally:
            globalLogPublisher.removeObserver(observe)


class _TrustedCaller:
    """A ``Caller`` that has authenticated with the cluster's secret."""

    trusted = True
    address = ""


class SimulatedCluster:
    """Starts, kills and inspects the replicas of one configuration.

    :ivar topology: all replicas that have a host, including removed and future members.
    :ivar committed_configurations: each group's last committed cluster configuration,
        as recorded by the checkers.
    :ivar has_member_changes: whether the groups' members may change in this run. If so,
        each process runs discovery to learn the current members.
    :ivar membership_views: each process's view of the members, by host.
    :ivar added_shards: the names of the shards that the first configuration lacks.
    :ivar on_shard_added: called with each shard that is added later.
    :ivar on_host_added: called with the group and name of each host that is added
        later.
    :ivar replicas: the running replicas, by name.
    :ivar on_start: called with each replica before it starts.
    :ivar on_disk_failure: called with each replica that stops itself because of its
        disk.
    :ivar on_step: called with a replica after each of its steps.
    :ivar old_release: the release that the cluster is upgraded from, if any.
    :ivar has_old_clients: whether customers may use the old release's client.
    :ivar is_old_client_connected: whether any customer does use that client.
    :ivar old_hosts: the hosts that run the old release when they next start.
    :ivar stripe: the Stripe account of the replicas that start from now on, if any.
    :ivar checked_first_bytes: the size of the largest database file that a replica
        verifies before it starts.
    """

    def __init__(
        self,
        seed: int,
        configuration: str = SMALL_CONFIGURATION,
        new_link: Callable[[], NetworkLink] = NetworkLink,
        old_release: Release | None = None,
        terms: Terms | None = None,
    ) -> None:
        """:param terms: overrides the shop's terms, to allow very short deadlines."""
        self.world = World(seed, new_link)
        self.configuration = parse(configuration, "simulated")
        if terms is not None:
            shop = replace(self.configuration.shop, terms=terms, url=SHOP_URL)
            self.configuration = replace(self.configuration, shop=shop)
        self.topology = self.configuration.topology
        self._initial_groups = {group.name: group for group in self.topology.groups}
        self.logs = SimulatedLogs(self.world)
        self.replicas: dict[str, Replica] = {}
        self.on_start: Callable[[Replica], None] | None = None
        self.on_disk_failure: Callable[[Replica], None] | None = None
        self.on_step: Callable[[Replica], None] | None = None
        self.old_hosts: set[str] = set()
        self.added_shards: list[str] = []
        self._customer_views: list[MembershipView] = []
        self.on_shard_added: Callable[[Group], None] | None = None
        self.on_host_added: Callable[[Group, str], None] | None = None
        self.committed_configurations: dict[str, ClusterConfiguration] = {}
        self.has_member_changes = False
        self.membership_views: dict[str, MembershipView] = {}
        self.checked_first_bytes = STARTUP_SCRUB_BYTES_MAX
        self.old_release = old_release
        self.has_old_clients = True
        self.is_old_client_connected = False
        self.stripe: SimulatedStripe | None = None
        self._configuration_text = configuration
        self._plan = ProcessPlan(self.configuration, self.topology.names)
        self._plans = dict.fromkeys(self.topology.names, self._plan)
        for group in self.topology.groups:
            for member in group.members:
                self.world.host(member.name, member.address)

    def start(self, *names: str) -> None:
        """Start the named replicas, or all replicas if none is named."""
        for name in names or self.topology.names:
            assert name not in self.replicas, f"{name} is already running"
            replica = self.replicas[name] = self._make(name)
            if self.on_start is not None:
                self.on_start(replica)
            if self.on_step is not None:
                process = self.world.hosts[name].process
                process.on_step = partial(self.on_step, replica)
            replica.listen()
            started = replica.start().addErrback(self._on_start_error, replica)
            started.addErrback(replica.on_failure)
            replica.failed.addErrback(self._on_replica_failed, replica)

    def configuration_of(self, name: str) -> Configuration:
        """Return what the configuration file on a replica's host says now."""
        return self._plans[name].configuration

    def _make(self, name: str) -> Replica:
        """Build a replica of the release that is installed on its host."""
        environment, logs = self.world.hosts[name].environment, cast("Logs", self.logs)
        if self.stripe is not None:
            environment = self.stripe.connect(environment)
        if name not in self.old_hosts:
            return ReplicaFactory(
                self._plans[name],
                replace(environment, clock=self._process_clock(environment)),
                logs,
                QuickHasher(),
                startup_scrub_bytes=self.checked_first_bytes,
                membership=self._membership_view(name, self._plans[name]),
            ).make(name)
        assert self.old_release is not None
        text, shop = self._configuration_text, self.configuration.shop
        return self.old_release.adapter.replica(
            name, text, shop, environment, logs, QuickHasher()
        )

    def _process_clock(self, environment: Environment) -> ProcessClock:
        """Return a server's clock. Simulated code takes no CPU time."""
        timeout = self.configuration.timing.request_timeout
        clock = ProcessClock(environment.real_clock, lambda: 0, timeout, lambda _: None)
        clock.start()
        return clock

    def _membership_view(self, host: str, plan: ProcessPlan) -> MembershipView | None:
        """Return a host's membership view, and start discovery on first use."""
        if self.has_member_changes and host not in self.membership_views:
            view = self.membership_views[host] = MembershipView(
                plan.configuration.topology
            )
            environment = self.environment(host)
            clients = group_clients(
                plan.configuration, environment, host, membership=view
            )
            environment.clock.callLater(
                0, Discovery(view, clients, environment.clock).start
            )
        return self.membership_views.get(host)

    def add_host(self, group_name: str, *, first: bool = False) -> Member:
        """Create a host for a replica that will be added to a group.

        Only the new host's configuration lists the new replica.

        :param first: give the host a lower address than the initial members, which
            makes it the preferred leader.
        """
        group = self.topology.group(group_name)
        number = [*self._initial_groups].index(group_name)
        address = f"{1 if first else 11}.0.{number}.{group.slot_count + 1}:5005"
        member = Member(group.name_at(group.slot_count), address)
        host = self.world.host(member.name, address)
        host.disk.speed = self.world.hosts[group.names[0]].disk.speed
        self._configure(replace(group, members=(*group.members, member)))
        self._plans[member.name] = self._plan
        if self.on_host_added is not None:
            self.on_host_added(group, member.name)
        return member

    def add_shard(self, size: int) -> Group:
        """Create the hosts of a new shard. Only their configuration lists it."""
        number = len(self._initial_groups)
        addresses = tuple(f"10.0.{number}.{slot + 1}:5005" for slot in range(size))
        name = f"s{len(self.topology.shards) + 1}"
        group = self._initial_groups[name] = group_of_addresses(
            name, "shard", addresses
        )
        speed = self.world.hosts[self.topology.names[0]].disk.speed
        self._configure(group)
        for member in group.members:
            self.world.host(member.name, member.address).disk.speed = speed
            self._plans[member.name] = self._plan
        self.added_shards.append(name)
        for view in self._customer_views:  # Customers also call their shard directly.
            view.add_shard(group)
        if self.on_shard_added is not None:
            self.on_shard_added(group)
        return group

    def retire(self, name: str) -> None:
        """Stop a replica permanently, and remove it from the configuration files."""
        if name in self.replicas:
            self.kill(name)
        group = self.topology.group_of(name)
        members = tuple(each for each in group.members if each.name != name)
        group = replace(group, members=members, vacant=(*group.vacant, name))
        self._configure(group)
        self._plans = {
            each: _with_group(plan, group) if _has_group(plan, group) else plan
            for each, plan in self._plans.items()
        }

    def _configure(self, group: Group) -> None:
        self._plan = _with_group(self._plan, group)
        self.configuration = self._plan.configuration
        self.topology = self.configuration.topology

    def committed_configuration(self, group: str) -> ClusterConfiguration:
        first = self._initial_groups[group]
        members = {member.name: member.address for member in first.members}
        return self.committed_configurations.get(group) or ClusterConfiguration(
            members, (), first.slot_count, 0
        )

    def call_as_operator(
        self, replica: str, call: str, /, **args: object
    ) -> Deferred[Any]:
        """Deliver an admin request to a replica at once, bypassing the network."""
        request = Request(id=1, call=call, args=msgspec.Raw(msgspec.json.encode(args)))
        response = maybeDeferred(self.replicas[replica].call, request, _TrustedCaller())
        if self.on_step is not None:
            self.on_step(self.replicas[replica])
        return response

    def _on_start_error(self, reason: Failure, replica: Replica) -> Failure | None:
        """Handle a failed start, which is expected if an old release finds a database
        file that a newer release has upgraded.
        """
        if replica.name not in self.old_hosts or reason.check(StartError) is None:
            return reason
        self.world.clock.callLater(0, self._end, replica)
        return None

    def _on_replica_failed(self, reason: Failure, replica: Replica) -> None:
        """Handle a replica that stopped itself. Rebuild its database if it asks to."""
        if not (replica.must_quarantine or replica.restart_later):
            self.logs.failures.append(reason)
            return
        try:
            # If the replica was killed meanwhile, the disk belongs to its successor.
            is_running = self.replicas.get(replica.name) is replica
            if self.on_disk_failure is not None and is_running:
                self.on_disk_failure(replica)
        except GuaranteeViolation:
            self.logs.failures.append(Failure())
        action = self._restart_with_empty_disk if replica.restart_at_once else self._end
        self.world.clock.callLater(0, action, replica)

    def _restart_with_empty_disk(self, replica: Replica) -> None:
        if self.replicas.get(replica.name) is replica:
            self.kill(replica.name)
            self.world.hosts[replica.name].disk.wipe()
            self.start(replica.name)

    def _end(self, replica: Replica) -> None:
        """End a replica's process. The fault injector restarts it later."""
        if self.replicas.get(replica.name) is replica:
            self.kill(replica.name)
            if replica.must_quarantine:
                self.world.hosts[replica.name].disk.wipe()

    def kill(self, *names: str, power_lost: bool = False) -> None:
        """Kill the named replicas, as SIGKILL or a power cut would."""
        for name in names:
            del self.replicas[name]
            self.membership_views.pop(name, None)
            self.world.hosts[name].crash(power_lost=power_lost)

    def kill_client(self, host: str) -> None:
        """Kill the process of a host that runs no replica."""
        self.membership_views.pop(host, None)
        self.world.hosts[host].crash()

    def allow_empty_start(self, name: str) -> None:
        """Create the marker file that lets a replica's group start without any data."""
        group = self.topology.group_of(name).name
        path = self._plan.database(name).with_name(f"{group}{START_EMPTY_SUFFIX}")
        self.world.hosts[name].disk.create_marker(path)

    def is_fully_joined(self, group: str) -> bool:
        """Return whether all members of a group are running and count towards its
        quorum.

        Every member is asked, because a replica that started from an outdated copy of
        its database file wrongly believes for a while that it counts.
        """
        configuration = self.committed_configuration(group)
        return all(
            (replica := self.replicas.get(member)) is not None
            and replica.gate.state == "alive"
            and replica.status().role not in ("learner", "-")
            and replica.raft is not None
            and replica.raft.uncounted.isdisjoint(configuration.members)
            and (
                not self.has_member_changes
                or replica.raft.configurations.latest.index == configuration.index
            )
            for member in configuration.members
        )

    def leader(self, group: str) -> str | None:
        """Name the replica that believes it leads. If several do, the highest term
        wins.
        """
        leaders = [
            replica
            for name, replica in self.replicas.items()
            if replica.group.name == group and replica.is_leader
        ]
        return max(leaders, key=lambda replica: replica.term).name if leaders else None

    def reachable_leader(self, group: str, excluding: str | None = None) -> str | None:
        """Name a replica that has won an election and can receive a request."""
        for name, replica in self.replicas.items():
            if (
                replica.group.name == group
                and name != excluding
                and replica.raft is not None
                and replica.raft.is_leader
                and not replica.gate.is_closed
                and not self.world.hosts[name].process.is_hung
            ):
                return name
        return None

    def run_for(self, seconds: float) -> None:
        self.world.clock.run_for(seconds)
        self.check()

    def run_until(self, condition: Callable[[], bool], *, seconds_max: float) -> float:
        """Run until ``condition`` holds, and return the elapsed simulated seconds."""
        start = self.world.clock.seconds()
        succeeded = self.world.clock.run_while(
            lambda: not condition(), seconds_max=seconds_max
        )
        self.check()
        assert succeeded, f"the condition was not met within {seconds_max} s"
        return self.world.clock.seconds() - start

    def run_until_serving(self, *, seconds_max: float = 10.0) -> float:
        groups = [group.name for group in self.topology.groups]
        return self.run_until(
            lambda: all(self.leader(group) for group in groups),
            seconds_max=seconds_max,
        )

    def client(self, group: str = "lb", name: str = "client") -> GroupClient:
        """Create a client for one group, on the host ``name``."""
        return self.clients(name)[group]

    def clients(self, host: str = "client") -> Mapping[str, GroupClient]:
        """Create a client for each group, on the given host."""
        if self.old_release is not None and self.has_old_clients:
            chance = self.random(f"{host} release").random()
            if chance < OLD_CLIENT_FRACTION:
                self.is_old_client_connected = True
                return self.old_clients(host)
        return self.new_clients(host)

    def new_clients(self, host: str) -> Mapping[str, GroupClient]:
        """Create a client of this release for each group, on the given host."""
        environment = self.environment(host)
        view = self._membership_view(host, self._plan) or MembershipView(self.topology)
        self._customer_views.append(view)
        return group_clients(self.configuration, environment, host, membership=view)

    def old_clients(self, host: str) -> Mapping[str, GroupClient]:
        """Create a client of the old release for each group, on the given host."""
        assert self.old_release is not None
        adapter = self.old_release.adapter
        return adapter.clients(self._configuration_text, self.environment(host), host)

    def add_stripe(self, tally: Tally) -> SimulatedStripe:
        """Give the shop a Stripe account, whose webhooks arrive on the host ``web``."""
        self.stripe = SimulatedStripe(self.world, tally)
        environment = self.environment("web")
        logger = self.logs.replica_logger("web", lambda: 0)
        view = self._membership_view("web", self._plan) or MembershipView(self.topology)
        clients = group_clients(self.configuration, environment, "web", membership=view)
        shard_map = ShardMap(view, clients, environment.clock, logger, "simulated")
        environment.clock.callLater(0, shard_map.start)
        records = PaymentRecords(
            clients[self.topology.inventory.name],
            ShardIds(ShardClients(self.topology, clients, shard_map), shard_map),
            environment.clock,
            self.configuration.timing.request_timeout,
        )
        service = make_stripe_service(
            self.stripe.connect(environment), records, SHOP_URL, logger
        )
        assert service is not None
        self.stripe.on_webhook = service.handle_event
        return self.stripe

    def environment(self, host: str) -> Environment:
        """Return the environment of a customer's host."""
        return self.world.host(host).environment

    def random(self, purpose: str) -> Random:
        return self.world.random(purpose)

    def run_until_complete[T](self, work: Awaitable[T]) -> T:
        """Run until ``work`` is done; return its result or raise its error."""
        outcome: list[Any] = []
        ensureDeferred(cast("Any", work)).addBoth(outcome.append)
        self.run_until(lambda: bool(outcome), seconds_max=CALL_SECONDS_MAX)
        if isinstance(outcome[0], Failure):
            outcome[0].raiseException()
        return cast("T", outcome[0])

    def check(self) -> None:
        """Raise the first failure that a replica has logged, if any."""
        for failure in self.logs.failures:
            failure.raiseException()

    def tables(self, name: str) -> dict[str, list[Any]]:
        """Return the rows of a replica's state machine tables, by table name."""
        cursor = self.cursor(name)
        cursor.execute("SELECT name FROM sqlite_master WHERE type = 'table' ORDER BY 1")
        own = OWN_TABLES
        found = [table for (table,) in cursor.fetchall() if table not in own]
        return {table: _rows(cursor, table) for table in found}

    def plain_cursor(self, name: str) -> sqlite3.Cursor:
        """Return a cursor on a replica's database that bypasses injected faults."""
        file = self.world.hosts[name].disk.files[self._plan.database(name)]
        return file.plain_cursor()

    def cursor(self, name: str) -> Any:
        """Return a cursor on a replica's database, subject to injected faults."""
        file = self.world.hosts[name].disk.files[self._plan.database(name)]
        return file.connection.cursor()


def _has_group(plan: ProcessPlan, group: Group) -> bool:
    return any(each.name == group.name for each in plan.configuration.topology.groups)


def _with_group(plan: ProcessPlan, group: Group) -> ProcessPlan:
    """Return a copy of ``plan`` in which ``group`` replaces the group of that name."""
    topology = plan.configuration.topology.with_group(group)
    return ProcessPlan(replace(plan.configuration, topology=topology), topology.names)


def _rows(cursor: Any, table: str) -> list[Any]:
    cursor.execute(f"SELECT * FROM {table}")  # noqa: S608 (a name from the schema)
    return sorted(cursor.fetchall(), key=repr)
