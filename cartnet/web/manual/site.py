"""Builds the manual's web pages. Everything here blocks, so it runs in a thread."""

from collections import deque
from collections.abc import Mapping
from functools import cached_property
from typing import Final

import jinja2

from cartnet import __version__
from cartnet.base.resources import resource
from cartnet.web.http.static_file import StaticFile
from cartnet.web.manual.contents import FOLDERS, ManualPage, load_pages
from cartnet.web.manual.markdown import MANUAL_PATH, url_of
from cartnet.web.manual.search import ManualIndex
from cartnet.web.manual.vocabulary import SearchWords

_SEARCH_CHARACTERS_MAX: Final = 200


class ManualSite:
    """The pages, the pictures and the search.

    :param static: the URL prefix of the console's styles and scripts.
    """

    def __init__(self, static: str) -> None:
        docs = resource("docs")
        self._pages = {page.url: page for page in load_pages(docs.parent)}
        self._unindexed = deque(self._pages.values())
        self._pictures = {
            url_of(f"docs/images/{file.name}"): file for file in docs.glob("images/*")
        }
        # The template is not among the storefront's, which an owner may have replaced.
        self._template = jinja2.Environment(
            loader=jinja2.FileSystemLoader(resource("web_console") / "manual"),
            autoescape=True,
            undefined=jinja2.StrictUndefined,
            trim_blocks=True,
            lstrip_blocks=True,
        ).get_template(
            "page.html",
            globals={
                "static": static,
                "root": MANUAL_PATH,
                "version": __version__,
                "folders": FOLDERS,
                "pages": list(self._pages.values()),
                "search_characters_max": _SEARCH_CHARACTERS_MAX,
            },
        )

    def build(self, url: str, query: Mapping[str, str]) -> tuple[int, StaticFile]:
        """Return the status and the file for an address."""
        if picture := self._pictures.get(url):
            return 200, StaticFile.rendered(picture.read_bytes(), picture.name)
        if url == f"{MANUAL_PATH}search":
            return self._search(query.get("q", ""), query.get("folder", ""))
        if page := self._find_page(url):
            return 200, self._render(page.title, page.folder, page=page)
        problem = "The manual has no page at this address. Try the search."
        return 404, self._render("Page not found", "", problem=problem)

    def index_next_page(self) -> bool:
        """Add one more page to the search's index. Return False if none was left."""
        if not self._unindexed:
            return False
        self._index.add_page(self._unindexed[0])
        self._unindexed.popleft()
        return True

    def _find_page(self, url: str) -> ManualPage | None:
        """Find a page by its address, or by the path with which messages name it."""
        url = url_of(f"{url}/".removeprefix(MANUAL_PATH).strip("/"))
        return self._pages.get(url) or self._pages.get(f"{url}/")

    @cached_property
    def _index(self) -> ManualIndex:
        return ManualIndex(SearchWords.load(resource("docs")))

    def _search(self, text: str, folder: str) -> tuple[int, StaticFile]:
        if folder not in FOLDERS:
            folder = "owner"  # Most readers are owners.
        if len(text) > _SEARCH_CHARACTERS_MAX:
            problem = f"A search can have at most {_SEARCH_CHARACTERS_MAX} characters."
            return 400, self._render("Search", folder, problem=problem)
        while self.index_next_page():
            pass
        hits = self._index.search(text, folder)
        return 200, self._render("Search", folder, text=text, hits=hits)

    def _render(self, title: str, folder: str, **values: object) -> StaticFile:
        html = self._template.render(title=title, folder=folder, **values)
        return StaticFile.rendered(html.encode())
