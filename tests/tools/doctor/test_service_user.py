"""The doctor judges a theme by what the service can read, whoever runs it."""

import os
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from cartnet.config.configuration import parse
from cartnet.tools.doctor import service_user
from cartnet.tools.doctor.command import _check_configuration
from cartnet.tools.doctor.findings import Level

pytestmark = pytest.mark.standard


@pytest.fixture
def folder():
    """A shop's folder that other users can reach, unlike ``tmp_path``."""
    with TemporaryDirectory(dir="/tmp") as name:
        folder = Path(name)
        for each in ("db", "site/theme/static/empty"):
            (folder / each).mkdir(parents=True)
        for each in ("theme.css", "footer.html", "static/a.png", "LICENCE"):
            (folder / "site/theme" / each).touch()
        for path in (folder, *folder.rglob("*")):
            path.chmod(0o755)
        yield folder


def judge(folder):
    text = f"[cluster]\ndata = {folder}/db\n[console]\ntheme = {folder}/site/theme\n"
    *_, finding = _check_configuration(parse(text, str(folder / "cartnet.ini")))
    return finding


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as another user")
@pytest.mark.parametrize(
    "private",
    ["..", ".", "theme.css", "footer.html", "static/a.png", "static/empty"],
)
def test_root_reads_as_the_owner_of_the_data(folder, private):
    os.chown(folder / "db", 65534, 65534)
    (folder / "site/theme/LICENCE").chmod(0o600)
    assert judge(folder).level is Level.OK

    path = (folder / "site/theme" / private).resolve()
    path.chmod(0o700)
    assert judge(folder).level is Level.FAILED
    assert f"cannot read {path}" in judge(folder).text

    os.chown(folder / "db", 0, 0)
    assert judge(folder).level is Level.OK


def test_systemd_hides_temporary_folders(folder, monkeypatch):
    monkeypatch.setattr(service_user, "FOLDER", folder)
    monkeypatch.setattr(service_user, "UNIT", unit := folder / "cartnet.service")
    assert judge(folder).level is Level.OK
    unit.write_text("[Service]\nPrivateTmp=yes\n")
    assert judge(folder).level is Level.FAILED
    assert "cannot see /tmp" in judge(folder).text
