from __future__ import annotations

from twisted.trial.unittest import SynchronousTestCase

from cartnet.config.configuration import Configuration, parse
from cartnet.config.printer import to_ini
from cartnet.config.sections import ConfigurationError
from cartnet.replication.cluster.membership_view import Book, Seats
from cartnet.replication.cluster.topology import group_of_addresses


def configured(line: str, cluster: str = "secret = a long secret") -> Configuration:
    """Return a configuration in which shard s1 has ``replicas = line``."""
    return parse(
        f"[cluster]\n{cluster}\n[balancer]\nreplicas = 127.0.0.1:8\n"
        f"[inventory]\nreplicas = 127.0.0.1:7\n[shard:s1]\nreplicas = {line}\n",
        "test.ini",
    )


def seats(line: str, index: int = 1, epoch: int = 0) -> Seats:
    """Return a membership report for shard s1 with the addresses in ``line``."""
    group = group_of_addresses("s1", "shard", tuple(line.split()))
    members = {member.name: member.address for member in group.members}
    return Seats(members, (), group.places, index, epoch)


class VacantTests(SynchronousTestCase):
    def test_names_do_not_shift(self) -> None:
        configuration = configured("- b:1 - d:1 -")
        group = configuration.topology.group("s1")
        self.assertEqual((group.names, group.places), (("s1r1", "s1r3"), 5))
        self.assertIn("replicas = - b:1 - d:1 -\n", to_ini(configuration))

    def test_somebody_is_left(self) -> None:
        with self.assertRaisesRegex(ConfigurationError, "one host:port or more"):
            configured("- -")


class BookTests(SynchronousTestCase):
    def setUp(self) -> None:
        self.book = Book(configured("a:1 b:1 -").topology)

    def line(self) -> str:
        return self.book.topology.group("s1").line

    def test_log_says_who_and_file_where(self) -> None:
        self.book.learn("s1", seats("- moved:1 c:1 d:1"))
        self.assertEqual(self.line(), "- b:1 c:1 d:1")
        self.assertEqual(self.book.everyone.group("s1").line, "a:1 b:1 c:1 d:1")
        names = ["s1r0", "s1r1", "s1r4", "lb0"]
        self.assertEqual([*filter(self.book.is_removed, names)], ["s1r0"])

    def test_never_goes_back(self) -> None:
        seen: list[str] = []
        stop = self.book.watch(lambda: seen.append(self.line()))
        self.book.learn("s1", seats("- b:1", 9))
        self.book.learn("s1", seats("a:1 b:1", 8))
        self.book.learn("s1", seats("a:1 -", 3, epoch=1))
        self.book.learn("s1", seats("- b:1", 10))
        stop()
        self.book.learn("s1", seats("a:1 - c:1", 4, epoch=1))
        self.assertEqual(seen, ["- b:1", "a:1 -"])

    def test_address_is_used_again(self) -> None:
        """TLS verifies that name, so an address must never lose its name."""
        self.book.learn("s1", seats("a:1 b:1 c:1 d:1"))
        self.book.learn("s1", seats("- b:1 - - a:1 c:1", 2))
        self.book.note("s1r2", "c:1")
        names = [self.book.name_at(f"{host}:1") for host in "acd"]
        self.assertEqual(names, ["s1r4", "s1r5", "s1r3"])
