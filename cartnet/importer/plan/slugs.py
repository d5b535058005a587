"""Plans the import of a WordPress export, which only sets existing items' handles.

Items are matched by SKU, or else by WordPress's id. Variants and items that shared a
SKU are also matched by a unique product name, if they have no handle yet. Products in
the trash are ignored, and the report lists published products that have no item.
"""

from collections.abc import Iterator
from sqlite3 import Connection
from typing import IO, Final

from msgspec.json import encode

from cartnet.importer.fields.cells.html_text import plain_line
from cartnet.importer.fields.notices import Column, Notice, Sample, abbreviate
from cartnet.importer.plan.comparison import Query, Summary
from cartnet.importer.plan.report import Report
from cartnet.importer.products.completion import derive_id
from cartnet.importer.products.scratch import DiskList, DiskMap
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.rows.wxr import read_posts
from cartnet.shop.api.field_types import ItemId, ItemName, is_valid
from cartnet.shop.catalogue.commands import StagedItem
from cartnet.shop.catalogue.results import DescribedItems, Imported
from cartnet.shop.catalogue.split_ids import stem_of_variant

NO_SLUGS: Final = Notice(
    "This file has no slugs, so the old addresses of its products will not work. In"
    " WordPress, export All content under Tools, Export, and import that file next.",
    warning=True,
)
_ONLY_HANDLES: Final = Notice(
    "This file only makes your products' old addresses work. If you ever changed their"
    " slugs or permalinks in WordPress, upload it under Settings, Redirects too."
)


class SlugImport:
    """Finds each item's product by the id or title that WooCommerce's CSV gave it."""

    def __init__(self, scratch: Connection) -> None:
        self._scratch = scratch
        self._products = DiskMap[str](scratch, "product_ids")
        self._slugs = DiskMap[str](scratch, "slugs")
        self._published = DiskList[str](scratch, "published_slugs")
        self.begin_comparison()

    def read(self, file: IO[bytes], size: int) -> Iterator[float]:
        for count, post in enumerate(read_posts(file)):
            if count % 1_000 == 0:
                yield file.tell() / size
            sku = post.meta.get("_sku", [""])[0]
            key = f"sku {sku}" if is_valid(sku, ItemId) else f"post {post.id}"
            if post.type == "product_variation" and post.status != "trash":
                self._add_key(key, post.parent)
            elif post.type == "product" and post.status != "trash":
                self._add_key(key, post.id)
                self._add_key(f"name {derive_id(plain_line(post.title))}", post.id)
                if is_valid(post.slug, ItemName):
                    self._slugs[post.id] = post.slug
                if post.status == "publish":
                    self._published.append(post.slug)

    def _add_key(self, key: str, product: str) -> None:
        if self._products.setdefault(key, product) != product:
            self._products[key] = ""  # It is ambiguous, so it matches nothing.

    def begin_comparison(self) -> Query:
        self.items = DiskList[bytes](self._scratch, "handle_changes")
        self._used = DiskMap[bool](self._scratch, "used_slugs")
        self._changed = self._unchanged = 0
        return Query()

    def add_page(self, page: DescribedItems) -> Query | None:
        find = self._products.get
        for item in page.items:
            # The file may lack the variations, and items that shared a SKU have ids
            # that were derived from their names.
            name = derive_id(item.title or item.group) if item.group else item.id
            keys = [f"sku {item.id}", f"post {item.id}"]
            if stem := stem_of_variant(item.id):
                keys += [f"sku {stem}", f"post {stem}"]
            by_id = next(filter(None, map(find, keys)), None)
            slug = self._slugs.get(by_id or find(f"name {name}") or "none")
            if slug and (by_id or item.handle in (None, slug)):
                self._used[slug] = True
                self._changed += slug != item.handle
                self._unchanged += slug == item.handle
                if slug != item.handle or not self.items:  # An import needs one item.
                    self.items.append(encode(StagedItem(item.id, handle=slug)))
        return None if page.next is None else Query(page.next)

    def summary(self) -> Summary:
        if not self.items:
            raise UnreadableFile(
                "this WordPress export has none of the shop's products: first import"
                " WooCommerce's CSV file of products, and then an export of All content"
            )
        counts = Imported(0, 0, self._changed, self._unchanged, 0)
        return Summary(counts, len(self.items), False, False)

    def report(self, name: str, notices: list[Notice]) -> Report:
        unused = Sample[str]()
        for number, slug in enumerate(self._published):
            if not self._used.get(slug):
                unused.add(number, slug)
        if slugs := abbreviate(unused.first, unused.count):
            text = f"No item was found for these slugs, so they need redirects: {slugs}"
            notices = [*notices, Notice(text, warning=True)]
        columns = Column("id", "_sku"), Column("handle", "post_name")
        shown = (*notices, _ONLY_HANDLES)
        return Report(name, "XML", None, "WordPress", columns, (), (), 0, (), 0, shown)
