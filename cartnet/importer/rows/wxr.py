"""Reads the posts of WordPress's own export (WXR), such as products and coupons."""

import codecs
import re
from collections.abc import Collection, Iterator
from typing import IO, Final, NamedTuple
from urllib.parse import unquote

from cartnet.importer.rows.encodings import read_chunks
from cartnet.importer.rows.xml_records import check_depth, parse_records

WXR_POST_CHARACTERS_MAX: Final = 16_000_000
"""The most characters in one post of a WordPress export, with its comments."""

HEAD_BYTES: Final = 256 * 1024

_SIGNATURE: Final = re.compile(rb"<\w+:wxr_version[\s>]")
_START: Final = re.compile(r"<!DOCTYPE(?! html)|<rss[\s>]")


class Post(NamedTuple):
    """A post of any type. A missing element gives an empty text.

    :ivar slug: the post's name in its address, without percent-encoding.
    :ivar meta: the values of each custom field.
    :ivar comments: the elements and custom fields of each comment, such as
        ``comment_content`` and ``rating``.
    """

    id: str
    parent: str
    type: str
    status: str
    title: str
    slug: str
    link: str
    excerpt: str
    meta: dict[str, list[str]]
    comments: list[dict[str, str]]


def is_wxr(head: bytes) -> bool:
    """Return whether a file's first ``HEAD_BYTES`` are those of a WordPress export."""
    return bool(_SIGNATURE.search(head[:HEAD_BYTES].replace(b"\0", b"")))


def read_posts(file: IO[bytes], types: Collection[str] | None = None) -> Iterator[Post]:
    """Yield the posts of some types, or of all, including drafts and trashed posts.

    :raises UnreadableFile: if the file is malformed or exceeds a limit.
    """
    chunks = _decode(file)
    posts = parse_records(chunks, _PostCollector(), WXR_POST_CHARACTERS_MAX, "file")
    return (post for post in posts if types is None or post.type in types)


def _decode(file: IO[bytes]) -> Iterator[str]:
    """Yield an export's XML, tolerating stray bytes and the warnings that PHP adds."""
    file.seek(0)
    is_wide = file.read(2) in (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)
    encoding = "utf-16" if is_wide else "utf-8"
    chunks = codecs.iterdecode(read_chunks(file), encoding, "replace")
    head = next(chunks, "")
    start = found.start() if (found := _START.search(head)) else 0
    # Keep the line numbers for error messages.
    yield "<?xml version='1.0'?>" + "\n" * head.count("\n", 0, start)
    # An outer element makes warnings after the end of the export valid XML.
    yield head[start:].replace("<rss", "<file><rss", 1)
    yield from chunks
    yield "</file>"


class _PostCollector:
    """Collects posts. It ignores namespaces, which change with WXR's version."""

    def __init__(self) -> None:
        self.records: list[Post] = []
        self._path: list[str] = []
        self._parts: list[str] = []
        self._texts: dict[str, str] = {}
        self._meta: dict[str, list[str]] = {}
        self._comment: dict[str, str] = {}
        self._comments: list[dict[str, str]] = []

    def start(self, name: str, _: dict[str, str]) -> None:
        self._path.append(name.replace("excerpt:encoded", "excerpt").rpartition(":")[2])
        check_depth(len(self._path))
        self._parts.clear()

    def add_text(self, text: str) -> None:
        self._parts.append(text)

    def end(self, name: str) -> None:
        texts, comment = self._texts, self._comment
        match self._path[-2:]:
            case ["item", "postmeta"]:
                values = self._meta.setdefault(texts.pop("meta_key", ""), [])
                values.append(texts.pop("meta_value", ""))
            case ["item", "comment"]:
                self._comments.append(comment)
                self._comment = {}
            case ["comment", "commentmeta"]:
                key = comment.pop("meta_key", "")
                comment.setdefault(key, comment.pop("meta_value", ""))
            case ["comment" | "commentmeta", field]:
                comment[field] = "".join(self._parts).strip()
            # Plugins add elements such as <media:title> after the post's own.
            case ["item" | "postmeta", field] if field not in texts:
                texts[field.removeprefix("post_")] = "".join(self._parts).strip()
            case [_, "item"]:
                texts["slug"] = unquote(texts.get("name", ""))
                fields = {each: texts.get(each, "") for each in Post._fields[:-2]}
                self.records.append(
                    Post(**fields, meta=self._meta, comments=self._comments)
                )
                self._texts, self._meta, self._comments = {}, {}, []
        self._path.pop()
