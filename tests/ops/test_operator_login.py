"""The addresses that may receive a login code from the admin port."""

import pytest

from cartnet.config.configuration import parse
from cartnet.ops import ctl
from cartnet.ops.errors import ToolError
from cartnet.ops.operator_login import operator_password

INI = """
[console]
listen = tcp:8090:interface=127.0.0.1
[operator]
password = correct horse
[shop]
url = https://shop.example
"""


@pytest.fixture(autouse=True)
def admin_port(monkeypatch):
    monkeypatch.setattr(ctl, "run", lambda *_: ("the-code\n", True))


def fetch_code(url):
    password = operator_password(None, parse(INI, "cartnet.ini"), url)
    return password.fetch_arguments_with_code()["code"]


@pytest.mark.parametrize(
    "url",
    [
        None,
        "http://127.0.0.1:8090",
        "http://localhost:8090/operator",
        "https://Shop.example:443/",
    ],
)
def test_own_addresses_get_a_code(url):
    assert fetch_code(url) == "the-code"


@pytest.mark.parametrize(
    "url",
    [
        "http://127.0.0.1:8091",
        "http://other.example:8090",
        "http://shop.example",
        "https://shop.example.test",
        "https://shop.example:port",
    ],
)
def test_other_addresses_get_none(url):
    with pytest.raises(ToolError, match="API token"):
        fetch_code(url)
