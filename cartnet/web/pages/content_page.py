"""Builds a content page that staff have written, such as the shop's terms of sale."""

from cartnet.shop.pages.calls import GET_PAGE
from cartnet.web.pages.templates import Page
from cartnet.web.pages.urls import page_url
lazy from cartnet.web.pages.storefront import Visit


async def content_page(visit: Visit, slug: str) -> Page:
    found = await visit.catalogue.read(GET_PAGE(slug=slug))
    path = page_url(slug)
    return Page(
        "content.html",
        found.title,
        {"html": found.html},
        canonical=path,
        preview=visit.preview("website", found.title, visit.shop.name)
        | visit.preview_url(path),
    )
