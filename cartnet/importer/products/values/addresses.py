"""Reads the handle by which a product's address in the old shop redirects to it."""

from urllib.parse import quote, unquote
lazy from sqlite3 import Connection

from cartnet.importer.fields.columns.headers import Header
from cartnet.importer.products.completion import ItemRow
from cartnet.importer.products.scratch import DiskMap
from cartnet.shop.api.field_types import ItemName, is_valid
from cartnet.shop.redirects.listings import product_slug
from cartnet.shop.redirects.paths import path_of


def read_handle(item: ItemRow, header: Header) -> str:
    """Return the product's handle, which named its page in the old shop's URLs."""
    handle = item.row.text("handle")
    if header.is_own_export:
        return handle
    if handle and header.platform.has_addresses:
        # WordPress percent-encodes non-Latin letters, and some exports give a URL.
        handle = unquote(handle.partition("?")[0].rstrip("/").rpartition("/")[2])
    else:
        address = _old_address(item, header)
        handle = product_slug(address) if "/" in address else unquote(address)
    return handle if is_valid(handle, ItemName) else ""


def _old_address(item: ItemRow, header: Header) -> str:
    """Return the product's old path and query, or its slug if the path is unknown."""
    row, template = item.row, header.platform.address
    cell = row.text("address")
    if not cell and "/" in row.text("handle") and header.platform.has_addresses:
        cell = row.text("handle")
    start, slash, rest = cell.split("//", 1)[-1].partition("/")
    if slash:
        has_host = not start or "." in start or "//" in cell
        return f"/{rest}" if has_host else f"/{cell}"
    if cell and template:
        return template.format(slug=cell, id=row.text("id").removesuffix(".0"))
    return cell


class LostAddresses:
    """Collects, by row, the old addresses that will not lead to their products."""

    def __init__(self, scratch: Connection) -> None:
        self.by_position = DiskMap[str](scratch, "lost_addresses")
        self._owners = DiskMap[tuple[str, str]](scratch, "handle_owners")

    def record_if_lost(self, item: ItemRow, handle: str | None, header: Header) -> None:
        address = _old_address(item, header)
        if not address or path_of(address) == f"/items/{quote(item.id, safe='')}":
            return
        if handle and handle == product_slug(address):
            # Of several products with one handle, only one can be found by it.
            product = item.group or item.id
            is_url = "/" in item.row.text("address")
            page = address if is_url else product
            first_product, first_page = self._owners.setdefault(handle, (product, page))
            if product == first_product or page == first_page:
                return
        self.by_position[str(item.row.row)] = address
