from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.printer import to_ini
from cartnet.config.sections import ConfigurationError
from cartnet.replication.cluster.membership_view import MembershipView
from tests.replication.cluster.samples import configured, report


class VacantTests(SynchronousTestCase):
    def test_names_do_not_shift(self) -> None:
        configuration = configured("- b:1 - d:1 -")
        group = configuration.topology.group("s1")
        self.assertEqual((group.names, group.slot_count), (("s1r1", "s1r3"), 5))
        self.assertIn("replicas = - b:1 - d:1 -\n", to_ini(configuration))

    def test_group_needs_at_least_one_replica(self) -> None:
        with self.assertRaisesRegex(ConfigurationError, "one host:port or more"):
            configured("- -")


class MembershipViewTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.view = MembershipView(configured("a:1 b:1 -").topology)

    def line(self) -> str:
        return self.view.topology.group("s1").replicas_setting

    def test_log_decides_members_and_file_decides_addresses(self) -> None:
        self.view.update("s1", report("- moved:1 c:1 d:1"))
        self.assertEqual(self.line(), "- b:1 c:1 d:1")
        self.assertEqual(
            self.view.combined.group("s1").replicas_setting, "a:1 b:1 c:1 d:1"
        )
        names = ["s1r0", "s1r1", "s1r4", "lb0"]
        self.assertEqual([*filter(self.view.is_removed, names)], ["s1r0"])

    def test_older_report_is_ignored_unless_its_epoch_is_newer(self) -> None:
        seen: list[str] = []
        stop = self.view.watch(lambda: seen.append(self.line()))
        self.view.update("s1", report("- b:1", 9))
        self.view.update("s1", report("a:1 b:1", 8))
        self.view.update("s1", report("a:1 -", 3, epoch=1))
        self.view.update("s1", report("- b:1", 10))
        stop()
        self.view.update("s1", report("a:1 - c:1", 4, epoch=1))
        self.assertEqual(seen, ["- b:1", "a:1 -"])

    def test_reused_address_maps_to_the_newest_name(self) -> None:
        """TLS verifies that name, so an address must never lose its name."""
        self.view.update("s1", report("a:1 b:1 c:1 d:1"))
        self.view.update("s1", report("- b:1 - - a:1 c:1", 2))
        self.view.record_address("s1r2", "c:1")
        names = [self.view.name_at(f"{host}:1") for host in "acd"]
        self.assertEqual(names, ["s1r4", "s1r5", "s1r3"])
