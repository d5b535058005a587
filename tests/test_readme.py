"""Tests that the commands, requests and links in the documentation are valid."""

import re
from functools import cache
from pathlib import Path
from textwrap import indent

import msgspec
from twisted.trial.unittest import SynchronousTestCase

import cartnet
from cartnet.replication.rpc.requests import decode_request
from cartnet.shop.assembly.definitions import CALL_TABLE, decode_arguments
from cartnet.web.manual.markdown import render
from tests.released import LATEST
from tests.repository import TOP
from tests.system.deployment.servers import blocks

TOP_PAGES = ("README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md")
MANUAL = sorted((TOP / "docs").rglob("*.md"))


def fenced(text: str, language: str) -> list[str]:
    """Return the lines of all fenced code blocks in the given language."""
    blocks = re.findall(rf"(?ms)^```{language}\n(.*?)^```$", text)
    return [line for block in blocks for line in block.splitlines()]


@cache
def anchors(page: Path) -> set[str]:
    """Return the anchors that GitHub gives a page's headings."""
    rendered = render(page.read_text("utf-8"), page.name)
    return {section.anchor for section in rendered.sections}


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
        command = next(line for line in readme if line.endswith("-m pytest -q -n 2"))

        run = (TOP / ".ci" / "run").read_text("utf-8").splitlines()
        self.assertIn(command, map(str.strip, run))

    def test_requests(self) -> None:
        """Every example request in the documentation is valid."""
        for path in self.documents():
            for line in fenced(path.read_text("utf-8"), "json"):
                if '"call"' not in line:
                    continue  # Its page's own test checks such a body or response.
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
        """The top pages' links name headings that exist. See also test_manual.py."""
        for path in (TOP / name for name in TOP_PAGES):
            text = path.read_text("utf-8")
            for page, anchor in re.findall(r"\]\(([\w./-]*)#([^)]+)\)", text):
                target = path.parent / page if page else path
                self.assertIn(anchor, anchors(target), (path, page))

    def test_versions_in_operators_guide(self) -> None:
        """The guide installs this release, and goes back to the previous one."""
        pages = (TOP / "docs/operator" / name for name in ("README.md", "upgrading.md"))
        text = "".join(page.read_text("utf-8") for page in pages)
        named = re.findall(r"(?:cartnet|before)-(\d+\.\d+\.\d+)", text)
        self.assertEqual(named.pop(-2), LATEST)
        self.assertEqual(set(named), {cartnet.__version__})

    def test_repeated_installation(self) -> None:
        """The pages that repeat the guide's installation have its tested commands."""
        [commands] = blocks("Installing")
        for name in ("cluster.md", "restoring.md"):
            text = (TOP / "docs/operator" / name).read_text("utf-8")
            self.assertIn(indent(commands, "   "), text)

    def test_changelog(self) -> None:
        """The changelog begins with the package's version."""
        text = (TOP / "CHANGELOG.md").read_text("utf-8")
        self.assertEqual(re.findall(r"(?m)^## (.+)$", text)[0], cartnet.__version__)
