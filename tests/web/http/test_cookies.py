"""Parsing of the Host, Origin and Cookie headers."""

from twisted.trial.unittest import SynchronousTestCase

from cartnet.base.limits import SESSION_CHARACTERS_MAX
from cartnet.web.http.cookies import (
    cookie_name,
    is_cross_origin,
    is_loopback_host,
    session_from_cookies,
)


class BrowserTests(SynchronousTestCase):
    """Origins and cookies, with and without TLS."""

    def test_hosts_of_this_machine(self) -> None:
        """Only ``localhost`` and loopback addresses count as loopback hosts."""
        for host in (
            "localhost",
            "LOCALHOST:8080",
            "127.0.0.1:80",
            "127.9.9.9",
            "[::1]:1",
        ):
            self.assertTrue(is_loopback_host(host), host)
        for host in (
            *(None, "", ":80", "shop.example", "localhost.evil.example", "10.0.0.1"),
            *("127.0.0.1.evil.example", "evil@127.0.0.1", "[::1", "::1", "[::2]:80"),
        ):
            self.assertFalse(is_loopback_host(host), host)

    def test_own_origins(self) -> None:
        """An origin matches the Host with or without the default port."""
        for origin, host, secure in (
            ("http://shop.example", "shop.example", False),
            ("http://shop.example", "shop.example:80", False),
            ("http://shop.example:80", "shop.example", False),
            ("https://shop.example", "shop.example:443", True),
            ("http://127.0.0.1:8080", "127.0.0.1:8080", False),
            ("http://[::1]:8080", "[::1]:8080", False),
            ("HTTPS://Shop.Example:8443", "shop.example:8443", True),
            (None, "shop.example", True),
            (None, None, False),
        ):
            self.assertFalse(is_cross_origin(origin, host, secure=secure), origin)

    def test_foreign_origins(self) -> None:
        """A different scheme, host or port, or a null origin, is cross-origin."""
        for origin, host, secure in (
            ("null", "shop.example", False),
            ("", "shop.example", False),
            ("http://shop.example", "shop.example", True),
            ("https://shop.example", "shop.example", False),
            ("http://shop.example:8080", "shop.example", False),
            ("http://shop.example:443", "shop.example:80", False),
            ("http://shop.example.evil", "shop.example", False),
            ("http://evil.example", "shop.example", False),
            ("http://", None, False),
            ("http://", "", False),
            ("null", "null", False),
        ):
            self.assertTrue(is_cross_origin(origin, host, secure=secure), origin)

    def test_cookies(self) -> None:
        """The ``__Host-`` cookie counts over TLS, and the plain one otherwise."""
        cookies = "a=b; cartnet_session=s1.plain;  __Host-cartnet_session=s1.secure; c"
        self.assertEqual(session_from_cookies(cookies, secure=False), "s1.plain")
        self.assertEqual(session_from_cookies(cookies, secure=True), "s1.secure")
        self.assertEqual(session_from_cookies("cartnet_session=x", secure=True), None)

    def test_other_cookies_neither_hide_nor_replace_the_session(self) -> None:
        """Other programs on the shop's domain set cookies with any syntax."""
        for cookies in (
            'consent={"ads":false,"at":"1 May"}; cartnet_session=own',
            'a="b; cartnet_session=own',
            "a=b cartnet_session=other; cartnet_session=own",
            "cartnet_session=own; cartnet_session=other",
        ):
            self.assertEqual(session_from_cookies(cookies, secure=False), "own")

    def test_no_session(self) -> None:
        """A missing, empty, overlong or malformed cookie yields no session."""
        name = cookie_name(secure=False)
        long = "x" * (SESSION_CHARACTERS_MAX + 1)
        for cookies in (
            None,
            "",
            ";",
            name,
            f"{name}=",
            f"{name}={long}",
            f"{name}=s1.\xe9",
            f"{name}=s1 x",
            f"x{name}=1",
        ):
            self.assertEqual(session_from_cookies(cookies, secure=False), None, cookies)
