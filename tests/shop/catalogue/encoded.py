"""Encodes values as the inventory's responses carry them."""

from typing import Any

import msgspec


def raw(**fields: Any) -> msgspec.Raw:
    return msgspec.Raw(msgspec.json.encode(fields))
