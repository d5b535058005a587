"""Tests for the files that ``cartnet init`` writes, and for what it refuses."""

import os
import re
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from cartnet.config.configuration import load, parse
from cartnet.config.printer import to_ini
from cartnet.ops.errors import ToolError
from cartnet.tools.backup.ownership import keeping_owners
from cartnet.tools.init import ini_file, service
from cartnet.tools.init.expect_data import PLACEHOLDER
from cartnet.tools.main import main

DEPLOY = Path(__file__).parents[2] / "deploy"
DOMAIN = ("--domain", "shop.example")
HOSTS = ("--hosts", "10.0.0.1,10.0.0.2,10.0.0.3")
NEW = ini_file.for_one_server("shop.example", os.urandom)


@pytest.fixture
def init(tmp_path, monkeypatch, capsys):
    """Provide a function that runs the command, and returns all its output."""
    monkeypatch.chdir(tmp_path)

    def run(*arguments, status=0):
        try:
            assert main(["init", *arguments]) == status
        except SystemExit as error:
            assert error.code == status  # noqa: PT017
        return "".join(capsys.readouterr())

    return run


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def test_one_server(init):
    output = init(*DOMAIN, "a")
    init(*DOMAIN, "b")

    a, b = load(Path("a/cartnet.ini")), load(Path("b/cartnet.ini"))
    assert a.topology.names == ("lb0", "s1r0", "it0")
    assert (a.shop.url, a.chaos, a.warnings) == ("https://shop.example", False, ())
    assert a.backups.folder.is_relative_to(a.data)
    assert a.shop.address_limit
    assert a.shop.start_closed
    secrets = [
        secret
        for each in (a, b)
        for secret in (
            each.secret.decode(),
            each.admin_password,
            each.operator_password,
        )
    ]
    assert len(set(secrets)) == 6
    assert not any(secret in output for secret in secrets)
    assert "copy of a/cartnet.ini off the server" in output
    assert (
        Path("a/cartnet.service").read_text()
        == (DEPLOY / "cartnet.service").read_text()
    )
    assert all(path.stat().st_mode & 0o077 == 0 for path in Path().rglob("*"))


def test_the_commented_blocks_are_valid():
    text = re.sub(r"(?m)^# (?=\[\w+\]$|\w+ = )", "", NEW).replace("...", "secret")

    configuration = parse(text, "cartnet.ini")

    assert configuration.warnings == ()
    assert len(configuration.offsite.encryption_key) == 32
    assert configuration.mail.owner
    assert configuration.alerts.ping
    assert configuration.stripe.webhook_secret


def test_a_folder_is_completed_and_nothing_is_overwritten(init, tmp_path):
    init(*DOMAIN, "shop")
    Path("shop/cartnet.service").write_text("edited")
    before = contents(tmp_path)
    Path("shop/Caddyfile").unlink()

    assert "Wrote in shop: Caddyfile\n" in init("shop")
    assert "Wrote" not in init(*DOMAIN, "shop")
    assert "never overwritten" in init("--domain", "other.example", "shop", status=1)
    assert "add --from" in init(*HOSTS, "shop", status=1)
    assert contents(tmp_path) == before


@pytest.mark.parametrize(
    ("given", "domain"),
    [
        ("HTTPS://Shop.Example/", "shop.example"),
        ("shop.example.", "shop.example"),
        ("Bücher.example", "xn--bcher-kva.example"),
        ("http://straße.example", "xn--strae-oqa.example"),
    ],
)
def test_domains(init, given, domain):
    init("--domain", given, "shop")

    assert load(Path("shop/cartnet.ini")).shop.url == f"https://{domain}"
    assert f"\n{domain} {{\n" in Path("shop/Caddyfile").read_text()


@pytest.mark.parametrize(
    ("arguments", "status", "message"),
    [
        (("--domain", "https://a.example/shop"), 2, "without a port or a path"),
        (("--domain", "a.example:8443"), 2, "without a port or a path"),
        (("--domain", "192.0.2.1"), 2, "not a public domain"),
        (("--domain", "localhost"), 2, "not a public domain"),
        (("--domain", "a.example {\n}"), 2, "not a public domain"),
        (("--domain", "a" * 64 + ".example"), 2, "not a public domain"),
        ((*DOMAIN, "--hosts", "a,b"), 2, "3 to 9 different hosts"),
        ((*DOMAIN, "--hosts", "a,b,A"), 2, "3 to 9 different hosts"),
        ((*DOMAIN, "--hosts", "a,b,.."), 2, "cannot connect to '..'"),
        ((*DOMAIN, "--hosts", "a,b,c:5005"), 2, "without a port"),
        ((*DOMAIN, "--hosts", "a,b,127.0.0.1"), 2, "cannot connect"),
        (("--from", "x.ini"), 2, "--from needs --hosts"),
        ((*HOSTS, "--from", "x.ini"), 1, "cannot be read"),
        ((*HOSTS, "--from", str(DEPLOY / "cartnet.ini")), 1, "secret"),
        ((*DOMAIN, "--start"), 1, "reads its files from /etc/cartnet"),
        ((), 1, "add --domain NAME"),
    ],
)
def test_a_refusal_writes_nothing(init, arguments, status, message):
    assert message in init(*arguments, "shop", status=status)
    assert not Path("shop").exists()


def test_the_demos_file_is_not_completed(init):
    Path("cartnet.ini").write_text("[shop]\nurl = https://shop.example\n")

    assert "the service cannot write there" in init(".", status=1)


def test_a_folder_that_cannot_be_created(init):
    Path("file").touch()

    assert "Check the folder" in init(*DOMAIN, "file/shop", status=1)


def test_three_hosts(init, tmp_path):
    init(*DOMAIN, *HOSTS, "hosts")
    before = contents(tmp_path)
    shutil.rmtree("hosts/10.0.0.2")
    output = init(*HOSTS, "hosts")

    assert f"scp {tmp_path}/hosts/cartnet.ini root@10.0.0.2:/etc/cartnet/\n" in output
    assert contents(tmp_path) == before
    keys = sorted(path.name for path in Path("hosts/10.0.0.2").glob("*-key.pem"))
    assert keys == ["console-key.pem", "it1-key.pem", "lb1-key.pem", "s1r1-key.pem"]
    # deploy/cartnet.ini is the same, but for the owner's own values.
    written = load(Path("hosts/10.0.0.2/cartnet.ini"))
    shop = replace(written.shop, url=None)
    bare = replace(written, shop=shop, admin_password=None, operator_password=None)
    shipped = (DEPLOY / "cartnet.ini").read_text().replace("# secret =", "secret = x")
    assert to_ini(parse(shipped, "cartnet.ini")) == to_ini(bare)


@pytest.mark.parametrize("line_end", ["\n", "\r\n"])
def test_growing_keeps_all_other_settings(line_end):
    text = NEW.replace("name = shop", "name = shop\ntls = off") + (
        "[mail]\nserver = mail.example\ntls = none\nfrom = a@shop.example\n"
        "[shard:s2]\nreplicas=127.0.0.1:6005"
    )
    before = parse(text, "x")

    grown = ini_file.for_hosts(text.replace("\n", line_end), "x", ["a", "b", "fd00::1"])

    after = parse(grown, "x")
    assert after.topology.group("s2").replicas_setting == "a:6005 b:6005 [fd00::1]:6005"
    assert after.tls.mode == "required"
    changed = ("topology", "tls", "tls_certificate", "tls_key", "tls_authority")
    assert replace(after, **{key: getattr(before, key) for key in changed}) == before
    with pytest.raises(ToolError, match="exactly one replica"):
        ini_file.for_hosts(grown, "x", ["a", "b", "c"])


@pytest.fixture
def started(init, tmp_path, monkeypatch):
    """The commands that would have run, on a server that has only a cartnet.ini."""
    started = []
    monkeypatch.setattr(service, "require_server", lambda folder: None)
    monkeypatch.setattr(service, "run_commands", lambda run, retry: started.extend(run))
    monkeypatch.setattr(service, "wait_until_running", lambda configuration: None)
    monkeypatch.setattr(service, "wait_until_open", lambda configuration: True)
    Path("cartnet.ini").write_text(NEW.replace("/var/lib/cartnet", f"{tmp_path}/data"))
    return started


def test_a_replacement_server_never_opens_an_empty_shop(init, started):
    assert "has no [backup] bucket" in init("--start", ".", status=1)
    assert started == []
    assert "starts a new shop" in init(*DOMAIN, "--start", ".")


def test_an_open_shop_expects_data(init, started):
    file = Path("cartnet.ini")
    file.chmod(0o640)
    before = load(file)

    assert "now has expect_data = yes" in init(*DOMAIN, "--start", ".")

    assert not before.expect_data
    assert load(file) == replace(before, expect_data=True)
    assert file.stat().st_mode & 0o777 == 0o640
    assert "remove [cluster] expect_data" in init(*DOMAIN, "--start", ".", status=1)


@pytest.mark.parametrize(
    ("lines", "is_open"),
    [("", True), (f"{PLACEHOLDER}\nexpect_data = no", True), (PLACEHOLDER, False)],
    ids=["another's file", "declined", "not open"],
)
def test_expect_data_is_only_advised(init, started, monkeypatch, lines, is_open):
    monkeypatch.setattr(service, "wait_until_open", lambda configuration: is_open)
    file = Path("cartnet.ini")
    file.write_text(text := file.read_text().replace(PLACEHOLDER, lines))

    assert "set [cluster] expect_data = yes" in init(*DOMAIN, "--start", ".")
    assert file.read_text() == text


def test_the_advice_after_a_failed_restore_opens_no_empty_shop(init, monkeypatch):
    monkeypatch.setattr(service, "require_server", lambda folder: None)
    monkeypatch.setattr(service, "find_backup", lambda configuration: "file:///bucket")
    monkeypatch.setattr(service, "list_commands", lambda bucket, with_caddy: ["false"])

    output = init(*DOMAIN, "--start", ".", status=1)

    assert output.endswith("init --start /etc/cartnet\n")


def test_an_unreadable_bucket_stops_only_an_empty_server(tmp_path):
    text = NEW.replace(
        "# bucket = s3://NAME/shop", f"bucket = file://{tmp_path}/bucket"
    )
    configuration = replace(parse(text, "x"), data=tmp_path)

    with pytest.raises(ToolError, match="bucket"):
        service.find_backup(configuration)
    (tmp_path / "it0.db").touch()
    assert service.find_backup(configuration) is None
    (tmp_path / "it0.db").unlink()
    (tmp_path / "bucket").mkdir()
    assert service.find_backup(configuration) is None


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away")
def test_roots_files_go_to_the_owner_of_their_folder(tmp_path):
    data, outside = tmp_path / "data", tmp_path / "outside"
    data.mkdir()
    outside.mkdir()
    (outside / "file").touch()
    os.chown(data, 4321, 4321)

    with keeping_owners(data, tmp_path / "absent"):
        (data / "pictures").mkdir()
        (data / "pictures" / "new").touch()
        (data / "symbolic").symlink_to(outside)
        (data / "hard").hardlink_to(outside / "file")

    assert {path.stat().st_uid for path in data.glob("pictures/**/*")} == {4321}
    assert (data / "pictures").stat().st_uid == 4321
    assert outside.stat().st_uid == (outside / "file").stat().st_uid == 0


def test_the_mail_section_limits_mails_for_each_client():
    before, header, rest = NEW.partition("# [mail]")
    section, _, after = (header + rest).partition("\n\n")
    enabled = f"{before}{section.replace('# ', '')}\n{after}"

    assert parse(enabled, "x").mail.unpaid_per_client == 30
