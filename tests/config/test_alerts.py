"""The ``[alerts]`` section."""

import pytest

from cartnet.config.configuration import parse
from cartnet.config.printer import to_ini
from cartnet.config.sections import ConfigurationError


def test_ping_url_is_never_shown():
    configuration = parse("[alerts]\nping = https://monitor.test/t0ken\n", "c.ini")
    with pytest.raises(ConfigurationError) as refused:
        parse("[alerts]\nping = monitor.test/t0ken\n", "c.ini")

    assert configuration.alerts.ping == "https://monitor.test/t0ken"
    assert "[alerts]\nping = (set)\n" in to_ini(configuration)
    assert "t0ken" not in f"{configuration!r} {refused.value}"


def test_address_needs_a_mail_server():
    with pytest.raises(ConfigurationError, match="There is no mail server"):
        parse("[alerts]\nmail = me@shop.test\n", "c.ini")
