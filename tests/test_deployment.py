"""Tests for the pinned dependencies and the deployment files' privileges."""

from __future__ import annotations

import re
import tomllib
from importlib.metadata import version
from pathlib import Path

from packaging.requirements import Requirement
from packaging.utils import canonicalize_name
from packaging.version import Version
from twisted.trial.unittest import SynchronousTestCase

TOP = Path(__file__).resolve().parent.parent


def read_pins(name: str) -> dict[str, str]:
    """Return the versions in a list under ``.ci``. Each needs hashes and no URL."""
    text = (TOP / ".ci" / name).read_text("utf-8")
    assert "://" not in text
    pinned = {}
    for line in text.replace("\\\n", "").splitlines():
        pin = re.fullmatch(r"([\w.-]+)==(\S+) .*--hash=sha256:\w{64}", line)
        assert pin is not None, line
        pinned[pin[1]] = pin[2]
    return pinned


class DeploymentTests(SynchronousTestCase):
    def test_pinned(self) -> None:
        """Each dependency is pinned to a valid version, with hashes and no URL."""
        pinned = read_pins("requirements.txt")
        project = tomllib.loads((TOP / "pyproject.toml").read_text("utf-8"))
        required = (
            project["project"]["dependencies"] + project["build-system"]["requires"]
        )
        for extra in project["project"]["optional-dependencies"].values():
            required += extra
        for each in map(Requirement, required):
            if each.name != "cartnet":
                self.assertIn(pinned[canonicalize_name(each.name)], each.specifier)

    def test_upper_bounds(self) -> None:
        """A new installation gets no untested major release of Twisted or stripe."""
        project = tomllib.loads((TOP / "pyproject.toml").read_text("utf-8"))["project"]
        required = project["dependencies"] + project["optional-dependencies"]["stripe"]
        allowed = {each.name: each.specifier for each in map(Requirement, required)}
        for name in ("twisted", "stripe"):
            self.assertNotIn(str(Version(version(name)).major + 1), allowed[name])

    def test_few_rights(self) -> None:
        """Neither the systemd unit nor the container runs as root or can write system
        files.
        """
        unit = (TOP / "deploy" / "cartnet.service").read_text("utf-8").splitlines()
        for line in ("User=cartnet", "NoNewPrivileges=yes", "ProtectSystem=strict"):
            self.assertIn(line, unit)
        container = (TOP / "deploy" / "Containerfile").read_text("utf-8")
        self.assertEqual(re.findall(r"(?m)^USER (.*)", container), ["65534:65534"])
        self.assertIn(
            "--read-only", (TOP / "docs/operator/deployment.md").read_text("utf-8")
        )
