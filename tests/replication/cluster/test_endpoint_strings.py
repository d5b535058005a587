"""Tests of parsing server endpoint strings."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.replication.cluster.endpoint_strings import ListenEndpoint, parse_endpoint


class EndpointTests(SynchronousTestCase):
    def test_port_and_interface_are_parsed(self) -> None:
        self.assertEqual(
            parse_endpoint("tcp:8023:interface=127.0.0.1"),
            ListenEndpoint("tcp", "127.0.0.1", 8023),
        )
        self.assertEqual(
            parse_endpoint(r"tcp6:port=80:interface=\:\:1"),
            ListenEndpoint("tcp6", "::1", 80),
        )
        self.assertEqual(parse_endpoint("unix:/x.sock:mode=600").port, None)

    def test_only_loopback_and_unix_sockets_are_not_exposed(self) -> None:
        for text in (
            "tcp:8023:interface=127.0.0.1",
            "tcp:interface=localhost:port=8023",
            r"tcp6:8023:interface=\:\:1",
            "unix:/x.sock",
        ):
            self.assertFalse(parse_endpoint(text).exposed, text)
        for text in (
            "tcp:8023",
            "tcp:8023:interface=",
            "tcp:8023:interface=0.0.0.0",
            "tcp:8023:interface=10.0.0.1",
            r"tcp6:8023:interface=\:\:",
            "systemd:domain=INET:index=0",
        ):
            self.assertTrue(parse_endpoint(text).exposed, text)

    def test_invalid_endpoint_is_rejected(self) -> None:
        for text in ("", "8023", "127.0.0.1:8023", "tcp", "tcp:", "tcp:x", "tcp:70000"):
            with self.assertRaises(ValueError, msg=text):
                parse_endpoint(text)
