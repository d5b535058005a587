"""A mail server that accepts everything, and its section of the configuration."""

import pytest

from tests.shop.notifications.smtp_server import SmtpServer


def mail_section(smtp):
    return (
        f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\ntls = none\n"
        "from = shop@shop.test\nowner = ann@shop.test\n"
    )


@pytest.fixture
def smtp():
    server = SmtpServer()
    yield server
    server.stop()
