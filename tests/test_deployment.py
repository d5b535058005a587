"""Tests for the pinned dependencies and the deployment files' privileges."""

import re
import tomllib
from importlib.metadata import requires, version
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


def read_requirements() -> list[Requirement]:
    """Return the libraries that the build, the package and its extras require."""
    project = tomllib.loads((TOP / "pyproject.toml").read_text("utf-8"))
    required = project["project"]["dependencies"] + project["build-system"]["requires"]
    for extra in project["project"]["optional-dependencies"].values():
        required += extra
    return [each for each in map(Requirement, required) if each.name != "cartnet"]


def read_constraints() -> set[str]:
    """Return the pins in ``deploy/constraints.txt``, without their markers."""
    lines = (TOP / "deploy" / "constraints.txt").read_text("utf-8").splitlines()
    return {line.split()[0] for line in lines if not line.startswith("#")}


def list_dependencies(package: Requirement) -> set[str]:
    """Return the names of an installed package's direct and indirect dependencies."""
    names = set()
    for each in map(Requirement, requires(package.name) or ()):
        if each.marker is None or any(
            each.marker.evaluate({"extra": extra}) for extra in ("", *package.extras)
        ):
            names |= {canonicalize_name(each.name), *list_dependencies(each)}
    return names


class DeploymentTests(SynchronousTestCase):
    def test_pinned(self) -> None:
        """Each dependency is pinned to a valid version, with hashes and no URL."""
        pinned = read_pins("requirements.txt")
        for each in read_requirements():
            self.assertIn(pinned[canonicalize_name(each.name)], each.specifier)

    def test_floors_are_tested(self) -> None:
        """No dependency may be older than the release that the tests run."""
        pinned = read_pins("requirements.txt")
        for each in read_requirements():
            for floor in (one for one in each.specifier if one.operator == ">="):
                tested = pinned[canonicalize_name(each.name)]
                self.assertEqual(Version(floor.version), Version(tested), each.name)

    def test_python_of_the_guide_is_tested(self) -> None:
        """``.ci/debian`` runs the guide's commands, for a system in another folder."""
        script = " ".join((TOP / ".ci" / "debian").read_text("utf-8").split())
        script = re.sub(r'\\ |-q |"|(\$PWD/)?\$root|--relocate-prefix \S+ ', "", script)
        guide = (TOP / "docs" / "operator" / "README.md").read_text("utf-8")
        commands = re.findall(r"(?m)^(?:micromamba|ln) .*", guide)
        self.assertEqual(len(commands), 3)
        for command in commands:
            self.assertIn(command, script)

    def test_constraints_are_tested(self) -> None:
        """A server gets the tests' versions. If this fails, run ``.ci/pin``."""
        text = (TOP / ".ci" / "requirements.txt").read_text("utf-8")
        tested = set(re.findall(r"(?m)^[\w.-]+==\S+", text))
        self.assertEqual(read_constraints() - tested, set())

    def test_constraints_are_complete(self) -> None:
        """Each library that a server gets is pinned. If this fails, run ``.ci/pin``."""
        script = (TOP / "deploy" / "install").read_text("utf-8")
        [extras] = re.findall(r"'\.(\[.+\])'", script)
        needed = list_dependencies(Requirement(f"cartnet{extras}")) | {"setuptools"}
        pinned = {pin.partition("==")[0] for pin in read_constraints()}
        self.assertEqual(needed - pinned, set())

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
