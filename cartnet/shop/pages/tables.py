"""The table of the content pages that staff write, such as the shop's terms."""

import msgspec

from cartnet.replication.objects.layout import stored


@stored("pages", "slug")
class PageRow(msgspec.Struct, frozen=True, gc=False):
    """A page. Its ``text`` is Markdown, exactly as the owner wrote it."""

    slug: str
    title: str
    text: str
