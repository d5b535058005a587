"""Sample orders and shops for mails, and a reader of their HTML."""

from html.parser import HTMLParser

from msgspec.structs import replace

from cartnet.base.contact import Contact
from cartnet.config.shop import ShopConfig
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.results import Order, ShownLine
from cartnet.shop.settings.cache import SettingsCache

ORDER = Order(
    "s1-3",
    "placed",
    (ShownLine("A", "Apple", 2, 150), ShownLine("B", "<b>=1+1", 1, 1_000)),
    1_890,
    1_700_000_000,
    number=12,
    user="ann",
    contact=Contact("Ann\u202eevil", "ann@example.org", "Weg 5\n8000 Zürich"),
    delivery="open",
    changes=(),
    shipping=590,
    tax=142,
)


def latest(shop, order):
    """Return an order as the mail sender reads it."""
    found = (
        shop.groups[name].query(lambda tables: orders.find(tables, None, order["id"]))
        for name in shop.shards
    )
    return next(filter(None, found))


def shop(url="https://shop.example/", **settings):
    cache = SettingsCache(ShopConfig(url=url))
    cache.current = replace(cache.current, **settings)
    return cache


class Document(HTMLParser):
    def __init__(self, html):
        super().__init__()
        self.text, self.tags, self.urls = "", [], []
        self.feed(html)

    def handle_starttag(self, tag, attrs):
        self.tags.append(tag)
        self.urls += [value for name, value in attrs if name in ("href", "src")]

    def handle_data(self, data):
        self.text += data
