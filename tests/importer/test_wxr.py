"""Reading WordPress's own export."""

from contextlib import suppress
from io import BytesIO
from random import Random

import pytest

from cartnet.importer.rows import wxr
from cartnet.importer.rows.errors import UnreadableFile
from cartnet.importer.uploads.redirect_plan import plan_upload
from tests import cases
from tests.importer.wordpress import EXPORT, export, post

FILE = export(post(1, "Tea", "th%c3%a9", "T")).encode()
WARNING = b"<br />\n<b>Warning</b>: Undefined index in <b>a.php</b><br />\n"


@pytest.mark.parametrize(
    "data",
    [
        b"\xef\xbb\xbf\n\n" + FILE,
        b"Notice: a & b\n" + WARNING + FILE + WARNING,
        FILE.replace(b"<link>", WARNING + b"<link>"),
        FILE.replace(b"Text", b"\0\x0b\x1f\xff"),
        FILE.replace(b"1.2", b"1.0").replace(b"wp:", b"ns0:"),
        FILE.replace(b"</item>", b"<media:title>A</media:title></item>"),
        FILE.decode().encode("utf-16"),
    ],
    ids=range(7),
)
def test_untidy_files(data):
    assert wxr.is_wxr(data)
    link, meta = "https://old.example/produkt/th%c3%a9/", {"_sku": ["T"]}
    assert list(wxr.read_posts(BytesIO(data), ["product"])) == [
        ("1", "0", "product", "publish", "Tea", "thé", link, "Short", meta, [])
    ]


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        (b"<rss", b'<!DOCTYPE rss [<!ENTITY a "b">]><rss', "entities"),
        (b"</channel></rss>", b"", "cut off"),
        (b"<link>", b"<a>" * 200, "nested"),
        (b"Text", b"a" * 600_000, "at most 1000 characters"),
    ],
    ids=range(4),
)
def test_refusals(old, new, reason, monkeypatch):
    monkeypatch.setattr(wxr, "WXR_POST_CHARACTERS_MAX", 1_000)
    with pytest.raises(UnreadableFile, match=reason):
        list(wxr.read_posts(BytesIO(FILE.replace(old, new))))


def test_damaged_files_are_read_or_refused():
    for seed in range(cases(500)):
        random, data = Random(seed), bytearray(EXPORT.encode())
        start, source = (random.randrange(len(data)) for _ in "ab")
        patch = random.choice([random.randbytes(3), data[source : source + 20]])
        data[start : start + random.randrange(9)] = patch
        plan_upload(bytes(data), [], [], other_sites=False)
        with suppress(UnreadableFile):
            list(wxr.read_posts(BytesIO(data)))
