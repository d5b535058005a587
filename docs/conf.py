"""Sphinx's configuration for the manual. Build the site with ``.ci/manual``.

The pages are plain Markdown without directives, so the hooks here add what a site
needs. The source folder is the top of the repository, which makes the README and the
changelog pages too. A link to any other file becomes a download.
"""

from __future__ import annotations

import re
import runpy
import shutil
from pathlib import Path

from pygments.lexers.special import TextLexer
from sphinx.application import Sphinx

TOP = Path(__file__).resolve().parent.parent
TOP_PAGES = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"]

project = "cartnet"
release = runpy.run_path(str(TOP / "cartnet" / "__init__.py"))["__version__"]

extensions = ["myst_parser"]
root_doc = "docs/README"
include_patterns = [*TOP_PAGES, "docs/*.md"]
exclude_patterns = [".*", "build"]

myst_heading_anchors = 6
highlight_language = "none"
smartquotes = False  # They would turn the "--" of an option into a dash.

html_theme = "furo"
html_title = f"cartnet {release}"
html_copy_source = False
html_show_copyright = False
html_use_index = False


def list_sections(index: str) -> dict[str, list[str]]:
    """Return the sidebar's entries by caption, from the Markdown of the index.

    Each bold goal in the index's table starts a section.
    """
    entries = re.findall(r"\]\((guide-\w+\.md)\)", index)
    sections = {"Guides": entries}
    row = r"(?m)^\| (?:\*\*(.+?)\*\* )?\| \[(.+?)\]\(([\w-]+\.md)\)"
    for goal, title, page in re.findall(row, index):
        if goal:
            entries = sections[goal] = []
        entries.append(f"{title} <{page}>")
    return sections | {"The project": [f"/{page}" for page in TOP_PAGES]}


def add_navigation(app: Sphinx, docname: str, source: list[str]) -> None:
    """Append the sidebar's tables of contents to the index."""
    if docname == root_doc:
        for caption, entries in list_sections(source[0]).items():
            lines = ["```{toctree}", ":hidden:", f":caption: {caption}", "", *entries]
            source[0] += "\n" + "\n".join(lines) + "\n```\n"
    elif docname == "docs/operations":
        # Only the messages of earlier releases lead to this page.
        app.env.metadata[docname]["orphan"] = True


def add_files(app: Sphinx, error: Exception | None) -> None:
    """Add a start page, and the images of ``<picture>``, which Sphinx does not see."""
    if error is None:
        images = Path("docs", "images")
        shutil.copytree(TOP / images, app.outdir / images, dirs_exist_ok=True)
        (app.outdir / "index.html").write_text(
            f"<!doctype html><title>{html_title}</title>"
            f'<meta http-equiv="refresh" content="0; url={root_doc}.html">\n'
        )


def setup(app: Sphinx) -> None:
    """Register the hooks, and the one language that Pygments does not know."""
    app.add_lexer("caddyfile", TextLexer)
    app.connect("source-read", add_navigation)
    app.connect("build-finished", add_files)
