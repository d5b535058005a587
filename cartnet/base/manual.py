"""Lets messages refer to the manual."""


def cite_manual(page: str, heading: str | None = None) -> str:
    """Return the words with which a message names a page, such as ``operator/repair``.

    They name a file rather than a URL, because most of these messages appear while the
    shop is down. Pass literal strings: a test checks that the page and heading exist.
    """
    path = f"docs/{page}.md"
    return f"`{heading}` in {path}" if heading else path
