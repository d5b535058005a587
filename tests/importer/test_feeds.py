"""Product feeds in RSS and Atom."""

from contextlib import suppress

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.importer.rows.errors import UnreadableFile
from tests.importer.files import items, parse
from tests.importer.platform_exports import describe

PRODUCTS = """
<{0}><id>urn:1</id><g:id>k</g:id><title>Cerf-volant été</title>
  <g:shipping><g:country>FR</g:country><g:price>99.00 EUR</g:price></g:shipping>
  <description><![CDATA[<p>Vole &amp; plane</p>]]></description>
  <g:price>15.00 EUR</g:price><g:availability>in stock</g:availability>
  <g:image_link>https://x.example/a</g:image_link>
  <g:additional_image_link>https://x.example/b</g:additional_image_link>
  <g:additional_image_link>https://x.example/c</g:additional_image_link></{0}>
<{0}><g:id>y</g:id><g:title>Yo-yo</g:title><g:price>4 EUR</g:price>
  <g:sale_price>3 EUR</g:sale_price><g:availability>preorder</g:availability></{0}>
"""
NAMESPACE = 'xmlns:g="http://base.google.com/ns/1.0"'
RSS = f"<rss {NAMESPACE}><channel>{PRODUCTS.format('item')}</channel></rss>"
ATOM = f"<feed {NAMESPACE}><title>Toys</title>{PRODUCTS.format('entry')}</feed>"


@pytest.mark.parametrize("feed", [RSS, ATOM], ids=["RSS", "Atom"])
@pytest.mark.parametrize("encoding", ["UTF-8", "UTF-16", "ISO-8859-15"])
def test_feed(feed: str, encoding: str) -> None:
    text = f'\n<?xml version="1.0" encoding="{encoding}"?>{feed}'

    kite, yoyo = items(text.encode(encoding))

    assert (kite.name, kite.description) == ("Cerf-volant été", "Vole & plane")
    assert describe(kite) == "k 1500; unlimited; a b c"
    assert describe(yoyo) == "y 300; was 400; stock 0"


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (RSS[:-30], "may be cut off"),
        (RSS.replace("Yo-yo", "Yo & yo"), r"line 9, column \d+: the feed is not valid"),
        (f'<!DOCTYPE rss [<!ENTITY a "b">]>{RSS}', "must not declare entities"),
        ("<rss><channel></channel></rss>", "no products"),
        (f"<rss><item>{'<a>' * 200}", "nested elements"),
        (f"<rss><item><title>{'x' * 2_000_000}", "characters for one product"),
        ("<html><body><feed></feed></body></html>", "web page"),
    ],
    ids=range(7),
)
def test_unreadable_feed(text: str, reason: str) -> None:
    with pytest.raises(UnreadableFile, match=reason):
        parse(text)


@given(st.integers(0, len(RSS)), st.binary(max_size=3), st.integers(0, 20))
def test_damaged_feed_is_read_or_rejected(at: int, new: bytes, removed: int) -> None:
    data = RSS.encode()
    with suppress(UnreadableFile):
        assert parse(data[:at] + new + data[at + removed :]).item_count <= 2
