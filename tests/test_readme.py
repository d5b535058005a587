"""Tests that the commands, requests and links in the documentation are valid."""

from __future__ import annotations

import re
from pathlib import Path

import msgspec
from twisted.trial.unittest import SynchronousTestCase

import cartnet
from cartnet.replication.rpc.requests import decode_request
from cartnet.shop.assembly.definitions import CALL_TABLE, decode_arguments
from tests.released import LATEST
from tests.repository import TOP

TOP_PAGES = ("README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md")
MANUAL = sorted((TOP / "docs").glob("*.md"))


def fenced(text: str, language: str) -> list[str]:
    """Return the lines of all fenced code blocks in the given language."""
    blocks = re.findall(rf"(?ms)^```{language}\n(.*?)^```$", text)
    return [line for block in blocks for line in block.splitlines()]


def anchors(page: Path) -> set[str]:
    """Return the anchors that GitHub gives a page's headings."""
    headings = re.findall(r"(?m)^#+ (.+)$", page.read_text("utf-8"))
    return {re.sub(r"[^\w -]", "", each).lower().replace(" ", "-") for each in headings}


def resolve(named: str) -> Path:
    """Resolve a path from the text. The package may be installed elsewhere."""
    top, _, rest = named.partition("/")
    return Path(cartnet.__path__[0], rest) if top == "cartnet" else TOP / named


class ReadmeTests(SynchronousTestCase):
    """Checks of the pages at the top of the repository and under ``docs/``."""

    def documents(self) -> list[Path]:
        return [*(TOP / name for name in TOP_PAGES), *MANUAL]

    def test_commands(self) -> None:
        """The README's test command is the one that CI runs."""
        readme = fenced((TOP / "README.md").read_text("utf-8"), "")
        command = next(line for line in readme if line.endswith("-m pytest -q -n 3"))

        run = (TOP / ".ci" / "run").read_text("utf-8").splitlines()
        self.assertIn(command, map(str.strip, run))

    def test_requests(self) -> None:
        """Every example request in the documentation is valid."""
        for path in self.documents():
            if path.name == "settings.md":
                continue  # Its examples are arguments, which the settings' tests save.
            for line in fenced(path.read_text("utf-8"), "json"):
                request = decode_request(line.encode(), CALL_TABLE)
                decode_arguments(request.call, msgspec.Raw(request.args), trusted=False)

    def test_links(self) -> None:
        """Every file link and every path in the text exists."""
        for path in self.documents():
            text = path.read_text("utf-8")
            linked = re.findall(r"\]\((?!https?:)([^)#]+)", text)
            for target in linked:
                from_top = (path.parent / target).resolve().relative_to(TOP)
                self.assertTrue(resolve(from_top.as_posix()).exists(), (path, target))
            for named in re.findall(r"`((?:cartnet|tests|examples)/[\w/.]+)`", text):
                self.assertTrue(resolve(named).exists(), (path, named))

    def test_anchors(self) -> None:
        """Every link to a section names a heading that exists."""
        for path in self.documents():
            text = path.read_text("utf-8")
            for page, anchor in re.findall(r"\]\(([\w./-]*)#([^)]+)\)", text):
                target = path.parent / page if page else path
                self.assertIn(anchor, anchors(target), (path, page))

    def test_index(self) -> None:
        """The manual's index links to every page that is not a list of moved topics."""
        index = (TOP / "docs" / "README.md").read_text("utf-8")
        pages = {path.name for path in MANUAL}

        unlisted = pages - set(re.findall(r"\]\(([\w.-]+)\)", index))
        self.assertEqual(unlisted, {"README.md", "operations.md"})

    def test_links_to_index(self) -> None:
        """Every page links to the manual's index."""
        index = TOP / "docs" / "README.md"
        for path in self.documents():
            link = f"]({index.relative_to(path.parent)})"
            self.assertTrue(path == index or link in path.read_text("utf-8"), path)

    def test_versions_in_operators_guide(self) -> None:
        """The guide installs this release, and goes back to the previous one."""
        text = (TOP / "docs" / "guide-operator.md").read_text("utf-8")
        named = re.findall(r"(?:cartnet|before)-(\d+\.\d+\.\d+)", text)
        self.assertEqual(named.pop(-2), LATEST)
        self.assertEqual(set(named), {cartnet.__version__})

    def test_changelog(self) -> None:
        """The changelog begins with the package's version."""
        text = (TOP / "CHANGELOG.md").read_text("utf-8")
        self.assertEqual(re.findall(r"(?m)^## (.+)$", text)[0], cartnet.__version__)
