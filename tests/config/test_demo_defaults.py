"""Tests of a ``cartnet.ini`` that has no groups, and so takes the demo's."""

from pathlib import Path

import pytest

from cartnet.base.resources import resource
from cartnet.config.configuration import load, parse
from cartnet.config.sections import ConfigurationError
from cartnet.tap import Options
from cartnet.tools.main import main
from tests.config.samples import GROUPS

DEMO = load(resource("cartnet.ini"))
MAIL = "[mail]\nserver = 127.0.0.1\nfrom = shop@example\n"
STRIPE = "[stripe]\nsecret_key = sk_test_abc\nwebhook_secret = whsec_abc\n"


@pytest.mark.parametrize("text", ["", MAIL, "[cluster]\nengine = -\n", "[admin]\n"])
def test_groups_and_ports_are_the_demos(text: str) -> None:
    configuration = parse(text, "x.ini")

    assert configuration.topology == DEMO.topology
    assert configuration.console_listen == DEMO.console_listen
    assert configuration.admin_listen == DEMO.admin_listen
    assert not configuration.chaos


def test_the_files_own_keys_come_first() -> None:
    text = "[cluster]\nname = own\n[console]\nproxies = ::1\n[admin]\nlisten = none\n"

    configuration = parse(text, "x.ini")

    assert configuration.topology.cluster == "own"
    assert configuration.proxies == ("::1",)
    assert configuration.console_listen == DEMO.console_listen
    assert configuration.admin_listen is None


def test_a_file_with_groups_opens_no_port_that_it_does_not_name() -> None:
    configuration = parse(GROUPS, "x.ini")

    assert (configuration.console_listen, configuration.admin_listen) == (None, None)


@pytest.mark.parametrize(
    ("text", "missing"),
    [
        ("[shard:s3]\nreplicas = 127.0.0.1:1\n", "[balancer] replicas"),
        ("[inventory]\n", "[balancer] replicas"),
        (GROUPS.replace("[shard:s1]\nreplicas", "#"), "[shard:s1] replicas"),
        ("[cluster]\nengine = postgresql://me@127.0.0.1/x\n", "[balancer] replicas"),
    ],
)
def test_own_groups_are_never_completed(text: str, missing: str) -> None:
    with pytest.raises(ConfigurationError) as caught:
        parse(text, "x.ini")

    assert missing in str(caught.value)


@pytest.mark.parametrize(
    ("console", "url"),
    [
        ("", "http://127.0.0.1:8080"),
        ("[console]\nlisten = tcp:9:interface=127.0.0.1\n", "http://127.0.0.1:9"),
    ],
)
def test_stripe_sends_customers_back_to_the_console(console: str, url: str) -> None:
    configuration = parse(STRIPE + console, "x.ini")

    assert configuration.shop.url == url
    (warning,) = configuration.warnings
    assert "[shop] url" in warning
    assert url in warning


def test_a_url_is_assumed_only_where_stripe_needs_one() -> None:
    own = parse(f"{STRIPE}[shop]\nurl = https://shop.example\n", "x.ini")

    assert (own.shop.url, own.warnings) == ("https://shop.example", ())
    assert parse(MAIL, "x.ini").shop.url is None
    with pytest.raises(ConfigurationError, match=r"Set \[shop\] url"):
        parse(f"{STRIPE}[console]\nlisten = none\n", "x.ini")


def test_twistd_and_the_tools_accept_the_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "cartnet.ini").write_text(MAIL + STRIPE)
    monkeypatch.chdir(tmp_path)

    options = Options()
    options.parseOptions([])
    assert options.plan.replicas == DEMO.topology.names
    assert options.plan.console == DEMO.console_listen

    assert main(["config"]) == 0
    assert f"[admin]\nlisten = {DEMO.admin_listen}\n" in capsys.readouterr().out


def test_overwritten_demo_file_is_reported(tmp_path, monkeypatch) -> None:
    (tmp_path / "cartnet.ini").write_text(MAIL)
    monkeypatch.setattr("cartnet.config.demo_defaults.resource", tmp_path.joinpath)

    with pytest.raises(ConfigurationError, match="Restore that file"):
        parse(MAIL, "x.ini")
