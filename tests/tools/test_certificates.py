"""Tests for ``cartnet certs``."""

from __future__ import annotations

from pathlib import Path

import pytest

from cartnet.base.resources import resource
from cartnet.ops.errors import ToolError
from cartnet.tools.certificates import create_missing
from cartnet.tools.main import main
from tests.replication.rpc.tls.authorities import openssl, root, trust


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
