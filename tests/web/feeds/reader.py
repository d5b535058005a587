"""Reads the entries of a product feed."""

from __future__ import annotations

from xml.etree import ElementTree

GOOGLE = "{http://base.google.com/ns/1.0}"


def parse(body):
    """Return each entry's elements, by its id."""
    entries = [
        {each.tag.replace(GOOGLE, "g:"): each.text for each in entry}
        for entry in ElementTree.fromstring(body).iterfind("channel/item")
    ]
    return {entry.pop("g:id"): entry for entry in entries}
