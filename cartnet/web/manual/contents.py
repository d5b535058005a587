"""Finds the manual's pages, and puts them in reading order."""

import re
from functools import cached_property
from pathlib import Path
from typing import Final

from cartnet.web.manual.markdown import RenderedMarkdown, render, url_of

FOLDERS: Final = {
    "owner": "For shop owners",
    "operator": "For operators",
    "integrator": "For integrators",
    "developer": "For developers",
    "reference": "Reference",
    "releases": "Releases",
}
"""The title of each folder in ``docs/``."""


class ManualPage:
    """A Markdown file, which is rendered when it is first needed.

    :ivar folder: a key of ``FOLDERS``, or "" for the manual's first page.
    """

    def __init__(self, top: Path, file: Path, folder: str) -> None:
        self.path = file.relative_to(top).as_posix()
        self.url = url_of(self.path)
        self.folder = folder
        self.text = file.read_text("utf-8")
        self.title = self.text.partition("\n")[0].removeprefix("# ").replace("`", "")

    @cached_property
    def rendered(self) -> RenderedMarkdown:
        return render(self.text, self.path)


def load_pages(top: Path) -> list[ManualPage]:
    """Read the pages from the folder that holds ``docs/`` and the changelog.

    A folder begins with its guide, which lists the other pages in their order.
    """
    pages = [ManualPage(top, top / "docs" / "README.md", "")]
    for name in FOLDERS:
        folder = top / "docs" / name
        first = top / "CHANGELOG.md" if name == "releases" else folder / "README.md"
        guide = ManualPage(top, first, name)
        # The list ends the guide, so a page's last link gives its position.
        links = re.findall(r"\]\(([^)#]+\.md)\)", guide.text)
        positions = {first.parent / link: index for index, link in enumerate(links)}
        others = sorted(
            (positions.get(file, len(links)), file)
            for file in folder.glob("*.md")
            if file != first
        )
        pages += [guide, *(ManualPage(top, file, name) for _, file in others)]
    return pages
