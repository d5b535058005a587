"""A file that is served from memory, with gzip compression and an ETag."""

import gzip
from dataclasses import dataclass
from functools import lru_cache
from hashlib import sha256
from pathlib import Path
from typing import Final

from werkzeug.http import parse_accept_header, parse_etags

_COMPRESSED_TYPES: Final = {
    ".avif": "image/avif",
    ".gif": "image/gif",
    ".jpeg": "image/jpeg",
    ".jpg": "image/jpeg",
    ".png": "image/png",
    ".webp": "image/webp",
    ".woff": "font/woff",
    ".woff2": "font/woff2",
}
TYPES: Final = {
    **_COMPRESSED_TYPES,
    ".css": "text/css; charset=utf-8",
    ".html": "text/html; charset=utf-8",
    ".ico": "image/vnd.microsoft.icon",
    ".js": "text/javascript; charset=utf-8",
    ".json": "application/json",
    ".otf": "font/otf",
    ".svg": "image/svg+xml; charset=utf-8",
    ".ttf": "font/ttf",
    ".txt": "text/plain; charset=utf-8",
    ".webmanifest": "application/manifest+json",
    ".xml": "application/xml; charset=utf-8",
}

REVALIDATE: Final = "no-cache"


@dataclass(frozen=True)
class StaticFile:
    """One file, ready to be served.

    :ivar zipped: the gzip-compressed body, or None if that would not be smaller.
    """

    body: bytes
    zipped: bytes | None
    headers: dict[str, str]
    etag: str

    @classmethod
    def rendered(cls, body: bytes, name: str = "page.html") -> StaticFile:
        """Create a file from a body that has just been rendered.

        It is compressed only lightly, because a request is waiting for it.
        """
        return cls.build(name, body, REVALIDATE, compression=1)

    @classmethod
    def build(
        cls, name: str, body: bytes, cache_control: str, compression: int = 9
    ) -> StaticFile:
        suffix = Path(name).suffix.lower()
        is_compressed = suffix in _COMPRESSED_TYPES
        zipped = body if is_compressed else gzip.compress(body, compression, mtime=0)
        headers = {
            "Content-Type": TYPES.get(suffix, "application/octet-stream"),
            "Cache-Control": cache_control,
            "Vary": "Accept-Encoding",
        }
        smaller = zipped if len(zipped) < len(body) else None
        return cls(body, smaller, headers, sha256(body).hexdigest()[:32])

    def render(
        self, accept_encoding: str, if_none_match: str
    ) -> tuple[int, dict[str, str], bytes]:
        """Return the status, headers and body for a request with these headers."""
        # No client sends a longer list, and one of 8 KiB can take 7 ms to parse.
        zipped = self.zipped if _accepts_gzip(accept_encoding[:256]) else None
        tag = self.etag if zipped is None else f"{self.etag}-gzip"
        headers = {**self.headers, "ETag": f'"{tag}"'}
        if if_none_match and _lists_tag(if_none_match, tag):
            return 304, headers, b""
        if zipped is None:
            return 200, headers, self.body
        return 200, {**headers, "Content-Encoding": "gzip"}, zipped


@lru_cache(128)
def _lists_tag(if_none_match: str, tag: str) -> bool:
    """Return whether a header lists a tag, which is given without quotation marks."""
    return parse_etags(if_none_match).contains_weak(tag)


@lru_cache(16)
def _accepts_gzip(accept_encoding: str) -> bool:
    return parse_accept_header(accept_encoding).quality("gzip") > 0
