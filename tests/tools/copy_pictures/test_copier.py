"""Copies pictures into an in-memory shop."""

import msgspec
import pytest
from twisted.internet.defer import Deferred

from cartnet.ops.errors import ToolError
from cartnet.tools.copy_pictures import copier
from cartnet.tools.copy_pictures.http_get import NotCopied
from tests.shop.market import Market


def url(name):
    return f"https://old.example/{name}"


def copy(name):
    return f"{32 * name[0]}.jpg"


class PictureServers:
    """The shop and the old server. Names with the same initial have the same bytes."""

    def __init__(self, market):
        self.market = market
        self.downloads, self.failures = [], []
        self.calls_left = 1_000
        self.during_download = lambda: None

    def ask(self, call, **args):
        return self.market.ask(call, self.market.operator, **args)

    def put(self, item, *names):
        pictures = list(map(url, names))
        self.ask("put_item", item=item, name=item, price=1, stock=9, pictures=pictures)

    def pictures(self):
        items = self.ask("list_items")["items"]
        assert all(i["picture"] == i["pictures"][0] for i in items if "pictures" in i)
        return {item["id"]: item["pictures"] for item in items if "pictures" in item}

    async def call(self, name, args):
        self.calls_left -= name == "use_picture_copy"
        if self.calls_left < 0:
            raise ToolError("the shop is down")
        return msgspec.json.encode(self.ask(name, **args))

    async def upload(self, data):
        return copy(data.decode())

    async def download(self, address):
        self.downloads.append(name := address.rpartition("/")[2])
        self.during_download()
        if name == "gone":
            raise NotCopied("404")
        return name.encode()

    def run(self):
        run = copier.Copier(self, self.download, lambda *a: self.failures.append(a))
        self.market.wait(Deferred.fromCoroutine(run.run()))
        return run.counts


@pytest.fixture
def shop():
    market = Market()
    yield PictureServers(market)
    market.stop()


def test_each_address_is_downloaded_once(shop):
    shop.put("x", "a", "gone", "b", "a2")
    shop.put("y", "b", "gone")
    shop.ask("change_item", item="A", picture=url("b"), hidden=True)

    counts = shop.run()

    assert (counts.links, counts.copied, counts.failed) == (4, 3, 1)
    assert sorted(shop.downloads) == ["a", "a2", "b", "gone"]
    assert shop.failures == [(url("gone"), ["x", "y"], "404")]
    assert shop.pictures() == {
        "x": [copy("a"), url("gone"), copy("b")],
        "y": [copy("b"), url("gone")],
    }
    assert shop.ask("get_item", item="A", all=True)["picture"] == copy("b")


def test_concurrent_changes_are_kept(shop):
    for item in "xyz":
        shop.put(item, "a")

    def edit():
        shop.ask("change_item", item="x", pictures=[copy("f"), url("a")], stock=3)
        shop.ask("change_item", item="y", pictures=[copy("f")])
        shop.ask("remove_item", item="z")

    shop.during_download = edit
    shop.run()

    assert shop.pictures() == {"x": [copy("f"), copy("a")], "y": [copy("f")]}
    assert shop.market.stock("x") == 3


def test_continues_without_downloading_again(shop, monkeypatch):
    monkeypatch.setattr(copier, "ITEMS_PER_COPY_MAX", 1)
    shop.put("x", "a", "b", "c")
    shop.put("y", "b")
    shop.calls_left = 2  # The second picture reaches only one of its items.
    with pytest.raises(ToolError):
        shop.run()

    shop.calls_left = 1_000
    shop.run()

    assert shop.downloads == ["a", "b", "c"]
    assert shop.pictures() == {"x": list(map(copy, "abc")), "y": [copy("b")]}
