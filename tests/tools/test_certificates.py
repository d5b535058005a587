"""Tests for ``cartnet certs``."""

import os
import subprocess
import sysconfig
from dataclasses import replace
from pathlib import Path

import pytest

from cartnet.base.resources import resource
from cartnet.config.cli_options import CliOptions
from cartnet.config.configuration import parse
from cartnet.config.placement import make_plan
from cartnet.ops.errors import ToolError
from cartnet.replication.cluster.tls_settings import TlsSettings
from cartnet.replication.cluster.topology import group_of_addresses
from cartnet.supervisor.certificate_expiry import certificate_expiries
from cartnet.tools.certificates import NAMES_FILE, create_missing
from cartnet.tools.main import main
from tests.config.samples import GROUPS
from tests.replication.rpc.tls.authorities import openssl, root, trust

pytestmark = pytest.mark.standard


def test_two_authorities(tmp_path: Path) -> None:
    """If the file has two authorities, the one that matches the key signs."""
    create_missing(tmp_path, "shop", [], 1)
    file, own = tmp_path / "authority.pem", tmp_path / "own.pem"
    own.write_bytes(file.read_bytes())
    file.write_bytes(
        root(tmp_path / "other").certificate.read_bytes() + own.read_bytes()
    )
    create_missing(tmp_path, "shop", ["lb0"], 1)

    report = openssl("verify", "-x509_strict", "-CAfile", own, tmp_path / "lb0.pem")
    assert report.endswith(b"OK\n")


def test_key_of_another_authority(tmp_path: Path) -> None:
    """No certificate is created if the key does not match the authority."""
    create_missing(tmp_path, "shop", [], 1)
    trust(tmp_path / "authority.pem", root(tmp_path / "other"))

    with pytest.raises(ToolError, match=r"is not the key of authority\.pem"):
        create_missing(tmp_path, "shop", ["lb0"], 1)
    assert not list(tmp_path.glob("lb0*"))


def test_expired_authority(tmp_path: Path) -> None:
    """No certificate is created once the authority has expired."""
    expired = root(tmp_path / "old", days=-1)
    trust(tmp_path / "authority.pem", expired)
    (tmp_path / "authority-key.pem").write_bytes(expired.key.read_bytes())

    with pytest.raises(ToolError, match="the authority expired on"):
        create_missing(tmp_path, "shop", ["lb0"], 1)


def test_renewal_does_not_advise_weaker_tls(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    demo = resource("cartnet.ini").read_text("utf-8")
    file = tmp_path / "cartnet.ini"
    command = ["certs", "--config", str(file), str(tmp_path)]
    file.write_text(demo, "utf-8")
    assert main(command) == 0
    _made, _advice, lines = capsys.readouterr().out.split("\n", 2)
    required = lines.replace("tls = offered", "tls = required")
    file.write_text(demo.replace("[cluster]\n", f"[cluster]\n{required}"), "utf-8")
    assert main(command) == 0
    assert capsys.readouterr().out == f"made in {tmp_path}: nothing, all are there\n"


def run_manual(heading: str, folder: Path) -> None:
    """Run the first commands under a heading of the manual's page on certificates."""
    manual = (Path(__file__).parents[2] / "docs/operator/certificates.md").read_text(
        "utf-8"
    )
    run_shell(manual.partition(f"# {heading}\n")[2].split("```")[1], folder)


def run_shell(commands: str, folder: Path) -> None:
    path = f"{sysconfig.get_path('scripts')}{os.pathsep}{os.environ['PATH']}"
    subprocess.run(
        ["/bin/sh", "-ec", commands],
        cwd=folder,
        env={**os.environ, "PATH": path},
        check=True,
    )


@pytest.fixture
def certs(tmp_path: Path) -> Path:
    """Provide certificates that include a shard which the configuration lacks."""
    (tmp_path / "cartnet.ini").write_text(GROUPS)
    create_missing(tmp_path / "certs", "demo", ["lb0", "s2r0"], 1)
    return tmp_path / "certs"


def test_the_manuals_renewal_includes_added_shards(certs: Path) -> None:
    (certs / NAMES_FILE).unlink()  # Earlier releases did not write it.
    (certs / "fullchain.pem").write_text("the web server's")
    authority = (certs / "authority.pem").read_bytes()

    run_manual("Renewing", certs.parent)

    for name in ("lb0", "s2r0", "console"):
        file = certs / f"{name}.pem"
        openssl("x509", "-checkend", str(700 * 86_400), "-in", file)
        openssl("verify", "-CAfile", certs / "authority.pem", file)
    assert (certs / "authority.pem").read_bytes() == authority
    assert (certs / "fullchain.pem").read_text() == "the web server's"


def test_the_manuals_new_authority_includes_added_shards(certs: Path) -> None:
    (certs / NAMES_FILE).unlink()

    run_manual("Replacing the authority", certs.parent)

    new = certs.with_name("certs-new")
    openssl("verify", "-CAfile", new / "authority.pem", new / "s2r0.pem")


def test_deleted_certificates_of_an_added_shard_are_made_again(certs: Path) -> None:
    """The manual of release 0.6.0 renews certificates by deleting them."""
    run_shell("find certs -name '*.pem' ! -name 'authority*' -delete", certs.parent)

    assert create_missing(certs, "demo", ["lb0"], 1) == ["lb0", "s2r0"]


def test_certificates_of_added_shards_are_watched(tmp_path: Path) -> None:
    create_missing(tmp_path, "demo", ["s3r0", "s3r1"], 1)
    files = (tmp_path / "{replica}.pem", tmp_path / "key", tmp_path / "none")
    configuration = replace(parse("", "x.ini"), tls=TlsSettings("required", *files))
    plan = make_plan(CliOptions(), configuration, lambda hosts: {h: h for h in hosts})
    addresses = ("127.0.0.1:1", "192.0.2.1:1")

    plan.added_shards["s3"] = group_of_addresses("s3", "shard", addresses)

    assert [each.name for each in certificate_expiries(plan)] == ["s3r0"]
