"""Tests of which replicas and ports a process runs."""

from collections.abc import Collection
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.cli_options import CliOptions, OptionError
from cartnet.config.configuration import parse
from cartnet.config.placement import ProcessPlan, make_plan
from cartnet.config.sections import ConfigurationError

TWO_HOSTS = parse(
    """
[cluster]
secret = x
[balancer]
replicas = a:8005 b:8006
[shard:s1]
replicas = a:5005 b:5006
[shard:s2]
replicas = a:6005 b:6006
[inventory]
replicas = b:7105
[admin]
listen = tcp:8023:interface=127.0.0.1
[console]
listen = tcp:8080:interface=127.0.0.1
""",
    "two.ini",
)
DEMO = parse(
    """
[balancer]
replicas = 127.0.0.1:8005 127.0.0.1:8006
[shard:s1]
replicas = 127.0.0.1:5005 127.0.0.1:5006
[inventory]
replicas = 127.0.0.1:7105
""",
    "demo.ini",
)


def on_a(hosts: Collection[str]) -> dict[str, str]:
    """Resolve hosts as if this were the machine ``a``."""
    return {host: "10.0.0.1" for host in hosts if host == "a"}


def everywhere(hosts: Collection[str]) -> dict[str, str]:
    """Resolve every host to this machine."""
    return {host: host for host in hosts}


def plan_on_a(wanted: CliOptions) -> ProcessPlan:
    """Make a plan for the two-host cluster on the machine ``a``."""
    return make_plan(wanted, TWO_HOSTS, on_a)


class PlacementTests(SynchronousTestCase):
    """Selecting replicas from the configuration."""

    def test_default_runs_all_local_replicas(self) -> None:
        plan = plan_on_a(CliOptions())

        self.assertEqual(plan.replicas, ("lb0", "s1r0", "s2r0"))
        self.assertEqual(plan.configuration, TWO_HOSTS)
        self.assertEqual(plan.admin, "tcp:8023:interface=127.0.0.1")
        self.assertFalse(plan.admin_given)
        self.assertFalse(plan.runs_whole_cluster)
        self.assertEqual(plan.database("s1r0"), Path("db/s1r0.db"))

    def test_plan_knows_whether_it_runs_the_whole_cluster(self) -> None:
        self.assertTrue(make_plan(CliOptions(), DEMO, everywhere).runs_whole_cluster)
        self.assertTrue(
            make_plan(CliOptions(roles=("all",)), DEMO, everywhere).runs_whole_cluster
        )
        one = CliOptions(replicas=("lb0",))
        self.assertFalse(make_plan(one, DEMO, everywhere).runs_whole_cluster)

    def test_roles(self) -> None:
        """A role selects the local replicas of its groups. Roles can be combined."""
        for roles, replicas in (
            (("balancer",), ("lb0",)),
            (("shard",), ("s1r0", "s2r0")),
            (("shard", "balancer"), ("lb0", "s1r0", "s2r0")),
            (("shard", "all"), ("lb0", "s1r0", "s2r0")),
        ):
            self.assertEqual(plan_on_a(CliOptions(roles=roles)).replicas, replicas)

    def test_postgres_engine_runs_only_balancers(self) -> None:
        engine = "[cluster]\nengine = postgresql://db/shop\n"
        configuration = parse(f"{engine}[balancer]\nreplicas = 127.0.0.1:80\n", "x.ini")

        plan = make_plan(CliOptions(), configuration, everywhere)

        self.assertEqual(plan.replicas, ("lb0",))
        with self.assertRaisesRegex(OptionError, "in PostgreSQL"):
            make_plan(CliOptions(roles=("shard",)), configuration, everywhere)

    def test_host_option_overrides_name_resolution(self) -> None:
        plan = plan_on_a(CliOptions(host="b"))

        self.assertEqual(plan.replicas, ("lb1", "s1r1", "s2r1", "it0"))

    def test_shard_is_selected_by_name_or_alias(self) -> None:
        for name in ("s2", "shard2"):
            plan = plan_on_a(CliOptions(roles=("shard",), shard=name))
            self.assertEqual(plan.replicas, ("s2r0",))

    def test_selected_replicas_keep_the_configured_order(self) -> None:
        plan = plan_on_a(CliOptions(replicas=("s2r0", "lb0")))

        self.assertEqual(plan.replicas, ("lb0", "s2r0"))

    def test_options_override_folders_database_and_admin_port(self) -> None:
        plan = plan_on_a(
            CliOptions(
                replicas=("lb0",),
                db=Path("x.db"),
                admin="tcp:1:interface=127.0.0.1",
                data=Path("d"),
                logs=Path("l"),
                processes=True,
            )
        )

        self.assertEqual(plan.database("lb0"), Path("x.db"))
        self.assertEqual(plan.admin, "tcp:1:interface=127.0.0.1")
        self.assertTrue(plan.admin_given)
        self.assertEqual(plan.configuration.data, Path("d"))
        self.assertEqual(plan.configuration.logs, Path("l"))
        self.assertTrue(plan.processes)
        self.assertIsNone(plan_on_a(CliOptions(admin="none")).admin)

    def test_console(self) -> None:
        """The console runs by default or on request, and alone has no admin port."""
        listen = "tcp:8080:interface=127.0.0.1"
        for wanted, console in (
            (CliOptions(), listen),
            (CliOptions(roles=("all",)), listen),
            (CliOptions(roles=("shard", "console")), listen),
            (CliOptions(console="tcp:1:interface=::1"), "tcp:1:interface=::1"),
            (CliOptions(console="none"), None),
            (CliOptions(roles=("shard",)), None),
            (CliOptions(replicas=("lb0",)), None),
        ):
            self.assertEqual(plan_on_a(wanted).console, console, wanted)
        alone = plan_on_a(CliOptions(roles=("console",)))
        self.assertEqual(alone.replicas, ())
        self.assertIsNone(alone.admin)
        self.assertEqual(alone.console, listen)

    def test_exposed_console_needs_tls_or_a_secret(self) -> None:
        for listen in ("tcp:8080", "tcp:8080:interface=10.0.0.1"):
            with self.assertRaises(ConfigurationError) as caught:
                make_plan(CliOptions(console=listen), DEMO, everywhere)
            self.assertIn("[console] listen", str(caught.exception))
            # A configured secret shows that remote access is intended.
            self.assertEqual(plan_on_a(CliOptions(console=listen)).console, listen)
        tls = "ssl:8443:privateKey=k.pem:certKey=c.pem"
        plan = make_plan(CliOptions(console=tls), DEMO, everywhere)
        self.assertEqual(plan.console, tls)

    def test_invalid_option_is_named_in_the_error(self) -> None:
        for wanted, words in (
            (CliOptions(roles=("bogus",)), ("--role bogus", "balancer, shard")),
            (
                CliOptions(roles=("console",), console="none"),
                ("--role console", "[console] listen"),
            ),
            (
                CliOptions(roles=("console",), replicas=("lb0",)),
                ("--role console", "--replica"),
            ),
            (
                CliOptions(roles=("shard",), console="tcp:1"),
                ("--console tcp:1", "--role console"),
            ),
            (CliOptions(console="8080"), ("--console 8080", "endpoint")),
            (CliOptions(roles=("inventory",)), ("--host", "no replica", "two.ini")),
            (CliOptions(host="c"), ("--host c", "a, b")),
            (CliOptions(replicas=("s3r0",)), ("--replica s3r0", "s2r1")),
            (CliOptions(replicas=("s1r7",)), ("add-replica s1 ", "[shard:s1]")),
            (CliOptions(replicas=("s1r1",)), ("--replica s1r1", "b:5006")),
            (CliOptions(roles=("balancer",), replicas=("s1r0",)), ("--replica s1r0",)),
            (CliOptions(shard="s1"), ("--shard s1", "--role shard")),
            (CliOptions(roles=("shard",), shard="s3"), ("--shard s3", "s1, s2")),
            (CliOptions(db=Path("x")), ("--db x", "3 replicas")),
            (CliOptions(admin="8023"), ("--admin 8023", "endpoint")),
            (CliOptions(host="a\n"), ("--host 'a\\n'",)),
        ):
            with self.assertRaises(OptionError, msg=str(wanted)) as caught:
                plan_on_a(wanted)
            line = str(caught.exception)
            self.assertTrue(line.isprintable(), line)
            for word in words:
                self.assertIn(word, line)

    def test_exposed_admin_option_needs_a_password(self) -> None:
        with self.assertRaises(ConfigurationError) as caught:
            plan_on_a(CliOptions(admin="tcp:8023"))

        self.assertIn("[admin] password", str(caught.exception))


class PeerFlagTests(SynchronousTestCase):
    """Configuring one replica with ``--port`` and ``--peers``."""

    def plan(self, **options: object) -> ProcessPlan:
        fields = {"roles": ("shard",), "shard": "shard1", **options}
        return make_plan(CliOptions(**fields), DEMO, everywhere)  # type: ignore[arg-type] # a test's options

    def test_members_by_lexical_order(self) -> None:
        """All members derive the same names from the order of their addresses."""
        ports = (9005, 10005, 9006)

        plans = [
            self.plan(
                host="localhost",
                port=port,
                peers=tuple(f"localhost:{each}" for each in ports if each != port),
            )
            for port in ports
        ]

        self.assertEqual(
            [plan.replicas for plan in plans], [("s1r1",), ("s1r0",), ("s1r2",)]
        )
        topologies = {plan.configuration.topology for plan in plans}
        self.assertEqual(len(topologies), 1)
        topology = topologies.pop()
        self.assertEqual(topology.member("s1r0").address, "localhost:10005")
        self.assertEqual(topology.balancers, DEMO.topology.balancers)

    def test_balancer_and_inventory_accept_peer_flags(self) -> None:
        for role, name in (("balancer", "lb0"), ("inventory", "it0")):
            plan = self.plan(
                roles=(role,), shard=None, port=9005, peers=("127.0.0.1:9006",)
            )
            self.assertEqual(plan.replicas, (name,))

    def test_host_defaults_to_that_of_the_peers(self) -> None:
        plan = self.plan(port=9005, peers=("localhost:9006",))

        member = plan.configuration.topology.member("s1r0")
        self.assertEqual(member.address, "localhost:9005")

    def test_no_peers_make_a_group_of_one(self) -> None:
        plan = self.plan(port=9005, peers=(), db=Path("db/s1.db"))

        self.assertEqual(plan.configuration.topology.group("s1").names, ("s1r0",))
        self.assertEqual(plan.database("s1r0"), Path("db/s1.db"))

    def test_invalid_peer_flags_are_rejected(self) -> None:
        for options, words in (
            ({"port": 9005}, ("--peers",)),
            ({"peers": ("h:1",)}, ("--port",)),
            ({"port": 0, "peers": ()}, ("--port 0",)),
            ({"port": 70000, "peers": ()}, ("70000",)),
            ({"port": 9005, "peers": ("h",)}, ("--peers h", "port")),
            ({"port": 9005, "peers": ("h:1", "i:1")}, ("--host",)),
            ({"port": 9005, "peers": ("h:1", "h:1")}, ("--peers", "once")),
            ({"port": 9005, "peers": ("h:9005",)}, ("--peers", "once")),
            ({"port": 9005, "peers": (), "roles": ()}, ("--shard",)),
            ({"port": 9005, "peers": (), "shard": None}, ("--shard",)),
            ({"port": 9005, "peers": (), "shard": None, "roles": ()}, ("--role",)),
            ({"port": 9005, "peers": (), "replicas": ("s1r1",)}, ("--replica s1r1",)),
            ({"port": 9005, "peers": ("127.0.0.1:7105",)}, ("same address", "it0")),
            ({"port": 9005, "peers": ("10.0.0.1:1",)}, ("secret",)),
        ):
            with self.assertRaises(ConfigurationError, msg=str(options)) as caught:
                self.plan(**options)
            for word in words:
                self.assertIn(word, str(caught.exception))


class OptionsTests(SynchronousTestCase):
    """The options that are passed to a replica's own process."""

    def test_child_gets_the_same_files_and_host(self) -> None:
        plan = plan_on_a(CliOptions(host="a", data=Path("d")))

        self.assertEqual(
            plan.options("s1r0"),
            (
                *("--config", "two.ini", "--data", "d", "--logs", "logs"),
                *("--db", "d/s1r0.db", "--host", "a"),
            ),
        )

    def test_peer_flags_are_passed_on(self) -> None:
        plan = make_plan(
            CliOptions(roles=("shard",), shard="s1", port=9, peers=("127.0.0.1:8",)),
            DEMO,
            everywhere,
        )

        self.assertEqual(
            plan.options("s1r1")[8:],
            (
                *("--role", "shard", "--shard", "s1"),
                *("--port", "9", "--peers", "127.0.0.1:8"),
            ),
        )

    def test_remote_replica_gets_its_own_host_and_peers(self) -> None:
        self.assertEqual(
            plan_on_a(CliOptions(host="a")).options("s1r1")[6:],
            ("--db", "db/s1r1.db", "--host", "b"),
        )
        plan = make_plan(
            CliOptions(roles=("shard",), shard="s1", port=9, peers=("127.0.0.1:8",)),
            DEMO,
            everywhere,
        )

        self.assertEqual(plan.replicas, ("s1r1",))
        self.assertEqual(
            plan.options("s1r0")[8:],
            (
                *("--role", "shard", "--shard", "s1"),
                *("--port", "8", "--peers", "127.0.0.1:9"),
            ),
        )
        self.assertEqual(plan.options("it0")[8:], ())
