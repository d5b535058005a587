"""Tests of parsing and ordering addresses."""

from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.cluster.address import (
    is_loopback,
    join,
    lexical,
    normalise_address,
    split,
)

HOSTS = st.sampled_from(["localhost", "10.0.0.9", "a.example", "::1", "fe80::2"])


class SplitTests(SynchronousTestCase):
    @given(HOSTS, st.integers(1, 65_535))
    def test_split_reverses_join(self, host: str, port: int) -> None:
        self.assertEqual(split(join(host, port)), (host, port))

    def test_invalid_address_is_rejected(self) -> None:
        for text in (
            "",
            "h",
            ":1",
            "h:",
            "h:0",
            "h:65536",
            "h:080",
            "h:+1",
            "h:1x",
            "h:\u0661",
            "H:1",
            "h h:1",
            "-h:1",
            "h..i:1",
            "::1:1",
            "[::1]",
            "[h]:1",
            "[::]:1",
            "0.0.0.0:1",
            "1.2.3:1",
            "1.2.3.256:1",
            "h\n:1",
            "h:1\n",
        ):
            with self.assertRaises(ValueError, msg=repr(text)):
                split(text)


class LexicalTests(SynchronousTestCase):
    """The preferred leader is chosen by comparing addresses as strings."""

    def test_ports_compare_as_text(self) -> None:
        self.assertEqual(lexical(["h:9000", "h:10000"]), ["h:10000", "h:9000"])

    def test_host_numbers_are_text(self) -> None:
        self.assertEqual(
            lexical(["10.0.0.9:1", "10.0.0.10:1"]), ["10.0.0.10:1", "10.0.0.9:1"]
        )

    def test_ipv4_sorts_before_ipv6_and_names(self) -> None:
        self.assertEqual(
            lexical(["localhost:1", "[::1]:1", "127.0.0.1:1"]),
            ["127.0.0.1:1", "[::1]:1", "localhost:1"],
        )


class HostTests(SynchronousTestCase):
    def test_spellings_of_one_address_are_equal(self) -> None:
        self.assertEqual(
            normalise_address("localhost", 1), normalise_address("127.0.0.1", 1)
        )
        self.assertEqual(normalise_address("0:0::1", 1), normalise_address("::1", 1))
        self.assertNotEqual(normalise_address("::1", 1), normalise_address("::1", 2))

    def test_only_local_hosts_are_loopback(self) -> None:
        for host in ("localhost", "127.0.0.1", "127.9.9.9", "::1"):
            self.assertTrue(is_loopback(host), host)
        for host in ("10.0.0.1", "example.org", "::2", "localhost.example.org"):
            self.assertFalse(is_loopback(host), host)
