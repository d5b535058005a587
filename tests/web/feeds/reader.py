"""Reads the entries of a product feed."""

from xml.etree import ElementTree

GOOGLE = "{http://base.google.com/ns/1.0}"


def parse(body):
    """Return each entry's elements, by its id. The variant options form one dict."""
    entries = map(_elements, ElementTree.fromstring(body).iterfind("channel/item"))
    return {entry.pop("g:id"): entry for entry in entries}


def _elements(entry):
    elements = {each.tag.replace(GOOGLE, "g:"): each.text for each in entry}
    if options := entry.findall(f"{GOOGLE}variant_option"):
        elements["g:variant_option"] = {
            each.findtext(f"{GOOGLE}name"): each.findtext(f"{GOOGLE}value")
            for each in options
        }
    return elements
