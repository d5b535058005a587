"""Tests that the package installs correctly and that twistd finds its plugin."""

import subprocess
import sys
from importlib.metadata import metadata, version
from pathlib import Path

import pytest
import twisted
from twisted.application.service import IServiceMaker
from twisted.plugin import getPlugins
from twisted.trial.unittest import SynchronousTestCase

import cartnet
from cartnet.base.resources import resource

pytestmark = pytest.mark.standard

ROOT = Path(__file__).resolve().parent.parent


def output_of(*command: str) -> str:
    """Run a command outside the checkout and return its output."""
    return subprocess.run(
        command, cwd="/", capture_output=True, text=True, check=True, timeout=60
    ).stdout


class PluginTests(SynchronousTestCase):
    """twistd finds cartnet."""

    def test_twisted_is_not_hidden(self) -> None:
        """The plugin folder has no __init__.py that would shadow Twisted's own."""
        for name in ("twisted/__init__.py", "twisted/plugins/__init__.py"):
            self.assertFalse((ROOT / name).exists(), name)
        self.assertFalse(Path(str(twisted.__file__)).is_relative_to(ROOT / "twisted"))

    def test_plugin(self) -> None:
        """Twisted's plugin scan finds cartnet."""
        self.assertIn("cartnet", [each.tapname for each in getPlugins(IServiceMaker)])

    def test_from_anywhere(self) -> None:
        """The plugin is found in a process that does not start in the checkout."""
        code = (
            "from twisted.plugin import getPlugins;"
            "from twisted.application.service import IServiceMaker;"
            "print(*[each.tapname for each in getPlugins(IServiceMaker)])"
        )

        self.assertIn("cartnet", output_of(sys.executable, "-c", code).split())

    def test_tap_imports_no_reactor(self) -> None:
        """Importing the plugin installs no reactor, so ``twistd --reactor`` works."""
        code = (
            "import sys, cartnet.tap; print('twisted.internet.reactor' in sys.modules)"
        )

        self.assertEqual(output_of(sys.executable, "-c", code), "False\n")


class InstalledTests(SynchronousTestCase):
    """The contents of an installation."""

    def test_resources(self) -> None:
        """The demo's configuration and the web pages are installed."""
        self.assertTrue(resource("cartnet.ini").is_file())
        self.assertTrue((resource("web_console") / "templates/base.html").is_file())

    def test_manual(self) -> None:
        """The manual is installed, with its pictures, search words and changelog."""
        names = "owner/README.md images/guide-order.webp search_words.toml"
        for name in (*names.split(), "../CHANGELOG.md"):
            self.assertTrue((resource("docs") / name).is_file(), name)

    def test_missing_resource(self) -> None:
        """The error for a missing resource names the file."""
        with self.assertRaisesRegex(FileNotFoundError, "nothing.ini"):
            resource("nothing.ini")

    def test_version(self) -> None:
        """The installed metadata has the same version as the package."""
        self.assertEqual(version("cartnet"), cartnet.__version__)

    def test_nothing_of_the_tests_is_needed(self) -> None:
        """Test and lint tools are not runtime dependencies."""
        needed = [
            each
            for each in metadata("cartnet").get_all("Requires-Dist") or []
            if "extra ==" not in each
        ]

        for name in ("pytest", "hypothesis", "ruff", "mypy"):
            self.assertFalse([each for each in needed if each.startswith(name)])
        self.assertTrue([each for each in needed if each.startswith("twisted[tls]")])
