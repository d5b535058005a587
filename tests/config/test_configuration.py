"""Tests of parsing, validating and printing ``cartnet.ini``."""

import traceback
from dataclasses import fields
from pathlib import Path
from typing import get_type_hints

import pytest
from hypothesis import given
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.resources import resource
from cartnet.config.configuration import Configuration, Timing, load, parse
from cartnet.config.notifications import Mail
from cartnet.config.printer import to_ini
from cartnet.config.sections import SECRET_KEYS, ConfigurationError, read_ini
from cartnet.replication.cluster.tls_settings import TlsSettings
from tests.config.samples import GROUPS


class AcceptedTests(SynchronousTestCase):
    """Valid configurations."""

    def test_packaged_demo(self) -> None:
        """The demo has twelve replicas of four groups, all on loopback."""
        demo = load(resource("cartnet.ini"))

        self.assertEqual(
            [(group.name, len(group.members)) for group in demo.topology.groups],
            [("lb", 3), ("s1", 3), ("s2", 3), ("it", 3)],
        )
        self.assertEqual(demo.topology.member("s1r0").address, "127.0.0.1:5005")
        self.assertEqual(demo.topology.member("it2").address, "127.0.0.1:7107")
        self.assertEqual(demo.topology.cluster, "demo")
        self.assertEqual(demo.admin_listen, "tcp:8023:interface=127.0.0.1")
        self.assertTrue(demo.chaos)
        self.assertEqual(demo.secret, b"")
        self.assertIsNone(demo.operator_password)

    def test_everything_but_the_groups_has_a_default(self) -> None:
        configuration = parse(GROUPS, "x.ini")

        expected = Configuration(configuration.topology, source="x.ini")
        self.assertEqual(configuration, expected)
        self.assertEqual(configuration.timing, Timing(0.1, 0.6, 3.0, 10_000))
        self.assertEqual(configuration.topology.cluster, "demo")
        self.assertEqual(configuration.data, Path("db"))

    def test_keys_are_parsed_into_their_fields(self) -> None:
        text = f"""{GROUPS}
[cluster]
name = shop.eu-1
data = /srv/data
logs = /srv/logs
prefer = none
secret = correct horse; battery # staple
tls = required
tls_certificate = a.pem
tls_key = b.pem
tls_authority = c.pem
[timing]
heartbeat = 0.05
election_timeout = 1
request_timeout = 10.5
log_kept = 5
[console]
listen = tcp:8080
[admin]
listen = tcp:8023
password = open sesame
chaos = yes
[operator]
password = eight888
"""
        configuration = parse(text, "x.ini")

        self.assertEqual(
            configuration,
            Configuration(
                topology=configuration.topology,
                data=Path("/srv/data"),
                logs=Path("/srv/logs"),
                prefer="none",
                secret=b"correct horse; battery # staple",
                timing=Timing(0.05, 1.0, 10.5, 5),
                admin_listen="tcp:8023",
                admin_password="open sesame",
                chaos=True,
                console_listen="tcp:8080",
                operator_password="eight888",
                tls=TlsSettings(
                    "required", Path("a.pem"), Path("b.pem"), Path("c.pem")
                ),
                tls_certificate="a.pem",
                tls_key="b.pem",
                tls_authority="c.pem",
                source="x.ini",
            ),
        )
        self.assertEqual(configuration.topology.cluster, "shop.eu-1")

    def test_shards_are_sorted_by_number(self) -> None:
        text = GROUPS + "[shard:s10]\nreplicas = h:1\n[shard:s2]\nreplicas = h:2\n"
        text += "[cluster]\nsecret = x\n"

        shards = parse(text, "x.ini").topology.shards

        self.assertEqual([each.name for each in shards], ["s1", "s2", "s10"])

    def test_replicas_on_several_lines(self) -> None:
        """A list of replicas may continue on indented lines."""
        text = GROUPS.replace(" 127.0.0.1:5006", "\n  127.0.0.1:5006")

        self.assertEqual(
            parse(text, "x.ini").topology.group("s1").names, ("s1r0", "s1r1")
        )

    @given(
        st.integers(1, 50).flatmap(
            lambda beat: st.tuples(
                st.just(beat), st.integers(2 * beat + 1, 200), st.integers(200, 9_999)
            )
        ),
        st.integers(1, 10**6),
        st.sampled_from(["lexical", "none"]),
    )
    def test_printed_configuration_parses_to_the_same_value(
        self, hundredths: tuple[int, int, int], log_kept: int, prefer: str
    ) -> None:
        beat, election, request = (each / 100 + 0.03 for each in hundredths)
        text = f"""{GROUPS}[cluster]\nprefer = {prefer}\n[timing]
heartbeat = {beat:.2f}\nelection_timeout = {election + 0.1:.2f}
request_timeout = {request + 1:.2f}\nlog_kept = {log_kept}\n"""
        configuration = parse(text, "x.ini")

        self.assertEqual(parse(to_ini(configuration), "x.ini"), configuration)

    def test_secrets_are_not_shown(self) -> None:
        """Neither the printed configuration nor its repr reveals a secret."""
        text = GROUPS + (
            "[cluster]\nsecret = marker-1\n[admin]\npassword = marker-2\n"
            "[operator]\npassword = marker-3\n"
        )
        configuration = parse(text, "x.ini")

        shown = to_ini(configuration) + repr(configuration)

        self.assertNotIn("marker", shown)
        self.assertEqual(shown.count("(set)"), 3)

    def test_postgres_engine(self) -> None:
        """With PostgreSQL only balancers have replicas, and the password is masked."""
        text = (
            "[cluster]\nengine = postgresql://me:marker@db:5432/shop?password=marker\n"
            "[balancer]\nreplicas = 127.0.0.1:8005\n"
        )

        configuration = parse(text, "x.ini")

        names = [group.name for group in configuration.topology.groups]
        self.assertEqual(names, ["lb", "s1", "it"])
        self.assertEqual(configuration.topology.names, ("lb0",))
        shown = to_ini(configuration) + repr(configuration)
        self.assertIn(
            "engine = postgresql://me:(set)@db:5432/shop?password=(set)", shown
        )
        self.assertNotIn("marker", shown)
        without = text.replace("me:marker@", "").replace("?password=marker", "")
        configuration = parse(without, "x.ini")
        self.assertEqual(parse(to_ini(configuration), "x.ini"), configuration)
        both = parse(f"{GROUPS}{text.partition('[balancer]')[0]}", "x.ini").topology
        own = parse(GROUPS, "x.ini").topology
        self.assertEqual([g.name for g in both.groups], [g.name for g in own.groups])
        self.assertEqual(both.names, own.balancers.names)

    def test_unencrypted_mail_password_warns_unless_local(self) -> None:
        rest = "from = shop@example\ntls = none\nuser = shop\npassword = hunter2\n"
        for server, count in (("mail.example", 1), ("127.0.0.1", 0)):
            parsed = parse(f"{GROUPS}[mail]\nserver = {server}\n{rest}", "x.ini")
            self.assertEqual(len(parsed.warnings), count)

    def test_reset_links_need_mail_and_a_shop_url(self) -> None:
        mail = "[mail]\nserver = mail.example\nfrom = shop@example\n"
        shop = "[shop]\nurl = https://shop.example\n"
        for more, mailed in (
            ("", False),
            (mail, False),
            (shop, False),
            (mail + shop, True),
        ):
            self.assertEqual(parse(GROUPS + more, "x.ini").can_mail_links, mailed)


class RejectedTests(SynchronousTestCase):
    """Invalid configurations and their error messages."""

    def assert_rejected(self, text: str, *words: str) -> str:
        """Assert that ``text`` is rejected with one line that contains ``words``."""
        with self.assertRaises(ConfigurationError) as caught:
            parse(text, "x.ini")
        line = str(caught.exception)
        self.assertTrue(line.isprintable(), line)
        for word in ("x.ini", *words):
            self.assertIn(word, line)
        return line

    def test_unknown_section(self) -> None:
        """The error names the unknown section and lists the valid ones."""
        self.assert_rejected(GROUPS + "[timings]\n", "[timings]", "[timing]")
        self.assert_rejected(GROUPS + "[DEFAULT]\nname = x\n", "[DEFAULT]")
        self.assert_rejected(GROUPS + "[shard:one]\nreplicas = h:1\n", "[shard:one]")
        self.assert_rejected(GROUPS + "[shard:s01]\nreplicas = h:1\n", "[shard:s01]")
        self.assert_rejected(GROUPS + "[\x1b[2J]\n", "\\x1b")

    def test_unknown_key(self) -> None:
        """The error names the unknown key and its value, and suggests a correction."""
        self.assert_rejected(
            GROUPS + "[timing]\nheart_beat = 1\n",
            *("[timing]", "heart_beat", "'1'", "did you mean heartbeat?"),
        )
        line = self.assert_rejected(GROUPS + "[admin]\npasswrd = marker\n", "passwrd")
        self.assertNotIn("marker", line)

    def test_bad_values(self) -> None:
        """The error names the section, the key, the value and the expected form."""
        for section, key, value, expected in (
            ("cluster", "name", "a b", "1 to 64"),
            ("cluster", "name", "../x", "1 to 64"),
            ("cluster", "data", "", "not empty"),
            ("cluster", "prefer", "first", "lexical or none"),
            ("timing", "heartbeat", "fast", "seconds"),
            ("timing", "heartbeat", "nan", "seconds"),
            ("timing", "heartbeat", "1e-1", "seconds"),
            ("timing", "heartbeat", "-0.1", "seconds"),
            ("timing", "heartbeat", "0.001", "from 0.025"),
            ("timing", "request_timeout", "1000000", "to 3600"),
            ("timing", "log_kept", "1.5", "whole number"),
            ("timing", "log_kept", "0", "from 1"),
            ("console", "listen", "8080", "endpoint"),
            ("console", "proxies", "::1 nginx", "nginx is not an IP address"),
            ("console", "origins", "*", "one site"),
            ("console", "origins", "null", "one site"),
            ("console", "private_webhooks", "some", "yes or no"),
            ("admin", "listen", "127.0.0.1:8023", "endpoint"),
            ("admin", "chaos", "maybe", "yes or no"),
            ("cluster", "tls_key", "", "not empty"),
            ("shop", "timezone", "Zurich", "Europe/Zurich"),
            ("shop", "timezone", "../x", "Europe/Zurich"),
            ("shop", "payment_minutes", "2 weeks", "whole number"),
        ):
            text = f"{GROUPS}[{section}]\n{key} = {value}\n"
            self.assert_rejected(text, f"[{section}] {key}", repr(value), expected)

    def test_origins_name_whole_sites(self) -> None:
        for value in "https://*.a.example", "https://a.example/b", "http://a@b.example":
            self.assert_rejected(f"{GROUPS}[console]\norigins = {value}\n", "one site")

    def test_mail_needs_a_valid_server(self) -> None:
        for key, value in ("from", "a@b.example"), ("server", "mail.example:25"):
            self.assert_rejected(
                f"{GROUPS}[mail]\n{key} = {value}\n", "[mail] server", "host"
            )

    def test_bad_passwords_are_not_shown(self) -> None:
        for section, key, value in (
            ("operator", "password", "marker"),
            ("operator", "password", "marker" * 30),
            ("cluster", "secret", ""),
            ("cluster", "secret", "(set)"),
            ("admin", "password", "(set)"),
            ("console", "metrics_token", "two markers"),
            ("console", "metrics_token", "marker-é"),
            ("console", "metrics_token", ""),
            ("console", "metrics_token", "(set)"),
        ):
            line = self.assert_rejected(
                f"{GROUPS}[{section}]\n{key} = {value}\n", f"[{section}] {key}"
            )
            self.assertNotIn("marker", line)

    def test_bad_addresses(self) -> None:
        """Each group needs at least one address, and all must be valid."""
        for old, new in (
            ("127.0.0.1:8005", ""),
            ("127.0.0.1:8005", "127.0.0.1"),
            ("127.0.0.1:8005", "127.0.0.1:0"),
            ("127.0.0.1:8005", "127.0.0.1:8005,127.0.0.1:8006"),
        ):
            self.assert_rejected(
                GROUPS.replace(old, new), "[balancer] replicas", "host:port"
            )
        self.assert_rejected("[shard:s1]\nreplicas = h:1\n", "[balancer] replicas")

    def test_duplicate_address_is_rejected(self) -> None:
        for old, new in (
            ("127.0.0.1:5006", "127.0.0.1:5005"),
            ("127.0.0.1:7105", "127.0.0.1:5005"),
            ("127.0.0.1:7105", "localhost:5005"),
        ):
            line = self.assert_rejected(
                GROUPS.replace(old, new), "same address", "s1r0", new
            )
            self.assertIn("replicas = '127.0.0.1:5005'", line)
        self.assert_rejected(
            GROUPS + "[admin]\nlisten = tcp:5005:interface=127.0.0.1\n",
            *("[admin] listen", "[shard:s1] replicas"),
        )

    def test_invalid_engine_uri_is_rejected_without_being_shown(self) -> None:
        for engine in ("mysql://db/shop", "db:5432", "postgresql://me:(set)@db/shop"):
            text = f"{GROUPS}[cluster]\nengine = {engine}\n"
            self.assertNotIn(
                engine, self.assert_rejected(text, "engine", "postgresql://USER@")
            )

    def test_inconsistent_timeouts_are_rejected(self) -> None:
        for text, words in (
            ("heartbeat = 0.3\n", ("election_timeout", "0.3", "0.6")),
            ("heartbeat = 0.1\nelection_timeout = 0.2\n", ("twice the heartbeat",)),
            ("request_timeout = 0.5\n", ("request_timeout", "0.5", "0.6")),
        ):
            self.assert_rejected(f"{GROUPS}[timing]\n{text}", "[timing]", *words)

    def test_off_loopback_needs_a_secret(self) -> None:
        text = GROUPS.replace("127.0.0.1:5006", "10.0.0.1:5006")

        self.assert_rejected(text, "[cluster] secret", "s1r1", "10.0.0.1:5006")

        parse(text + "[cluster]\nsecret = x\n", "x.ini")

    def test_exposed_admin_port_needs_a_password(self) -> None:
        for listen in ("tcp:8023", "tcp:8023:interface=10.0.0.1"):
            text = f"{GROUPS}[admin]\nlisten = {listen}\n"

            self.assert_rejected(text, "[admin] password", listen)

            parse(text + "password = x\n", "x.ini")

    def test_tls_needs_all_three_files(self) -> None:
        half = GROUPS + "[cluster]\ntls_key = k.pem\n"
        self.assert_rejected(half + "tls = offered\n", "tls_certificate")
        self.assertIsNone(parse(half, "released.ini").tls)

    def test_syntax_error_names_the_line(self) -> None:
        self.assert_rejected("hello\n", "line 1")
        self.assert_rejected("[cluster]\nname\n", "line 2")
        self.assert_rejected(
            "[cluster]\nname = a\nname = b\n", "name", "line 3", "twice"
        )
        self.assert_rejected("[admin]\n[admin]\n", "[admin]", "line 2", "twice")

    @pytest.mark.standard
    def test_long_lines_are_not_slow(self) -> None:
        """A megabyte of invalid input is rejected quickly, with a short message."""
        size = 1_000_000
        for text in (
            "[cluster]\na" + " " * size + "b\n",
            "[cluster]\na" + " " * size + "b = c\n",
            "[cluster]\n" + ("x" * 99 + "\n") * (size // 100),
            "[cluster]\nname = a\n" + " b\n" * (size // 3),
            "[" + "]" * size + "a\n",
        ):
            self.assertLess(len(self.assert_rejected(text)), 1_100)

    def test_only_an_equals_sign_ends_a_key(self) -> None:
        self.assert_rejected("[cluster]\nname: a\n", "line 2", "key = value")

    def test_keys_and_values_are_read_as_they_are_written(self) -> None:
        text = "[DEFAULT]\na = 1\n[b]\nC:d = 5% %(a)s # e ; f\n  g\n\n  h = i\n"
        self.assertEqual(
            read_ini(text, "x.ini"),
            {"DEFAULT": {"a": "1"}, "b": {"C:d": "5% %(a)s # e ; f\ng", "h": "i"}},
        )

    def test_traceback_of_a_syntax_error_does_not_quote_the_line(self) -> None:
        for text in ("password = hunter2\n", "[admin]\npassword hunter2\n"):
            error = self.assertRaises(ConfigurationError, read_ini, text, "x.ini")
            self.assertNotIn("hunter2", "".join(traceback.format_exception(error)))

    def test_secret_on_a_malformed_line_is_not_shown(self) -> None:
        """The parser reads the secret as part of a key, or of another key's value."""
        mail = "[mail]\nserver = mail.example\nfrom = shop@example\n"
        for text, shown in (
            ("[cluster]\nengine: postgres://me:hunter2@db?ssl=on", "] engine… = "),
            (f"{mail}password: hunter2==", "did you mean password?"),
            (f"{mail}password some-long-text=hunter2", "] password… = "),
            (f"{mail}password: hunter2=\npassword: hunter2=", "password… appears"),
            (f"{mail}password =\n{'hunter2' * 6}=", "[mail] … = "),
            (f"{mail}port = 25\n  password = hunter2", "an indented line"),
        ):
            error = self.assertRaises(ConfigurationError, parse, GROUPS + text, "x.ini")
            self.assertNotIn("hunter2", str(error))
            self.assertIn(shown, str(error))

    @given(st.text(alphabet="[]=:#s1 \n\tabc\x00\x1b%", max_size=60))
    def test_any_text_parses_or_gives_a_printable_error(self, text: str) -> None:
        try:
            parse(text, "x.ini")
        except ConfigurationError as error:
            self.assertTrue(str(error).isprintable(), str(error))


class LoadTests(SynchronousTestCase):
    """Loading a configuration from a file."""

    def load_error(self, path: Path) -> str:
        with self.assertRaises(ConfigurationError) as caught:
            load(path)
        self.assertIn(str(path), str(caught.exception))
        return str(caught.exception)

    def test_unreadable_file_is_rejected_with_the_reason(self) -> None:
        path = Path(self.mktemp())

        self.assertIn("No such file", self.load_error(path))
        path.mkdir()
        self.assertIn("directory", self.load_error(path))

    def test_undecodable_or_oversized_file_is_rejected(self) -> None:
        path = Path(self.mktemp())

        path.write_bytes(b"[cluster]\nname = \xff\n")
        self.assertIn("UTF-8", self.load_error(path))
        path.write_bytes(b"#" * (1024 * 1024 + 1))
        self.assertIn("at most", self.load_error(path))

    def test_source_is_recorded_and_byte_order_mark_skipped(self) -> None:
        path = Path(self.mktemp())
        path.write_bytes(b"\xef\xbb\xbf" + GROUPS.encode())

        self.assertEqual(load(path).source, str(path))


def test_errors_hide_every_setting_that_repr_hides() -> None:
    """A new secret setting must also be added to ``SECRET_KEYS``."""
    for owner in (Configuration, Mail):
        hints = get_type_hints(owner, include_extras=True)
        for field in fields(owner):
            if not field.repr:
                (setting,) = hints[field.name].__metadata__
                assert (setting.key or field.name) in SECRET_KEYS
