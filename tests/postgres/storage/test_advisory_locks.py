"""Unrelated work never waits for the same advisory lock."""

import re
from collections import Counter
from pathlib import Path

import pytest

import cartnet.postgres


@pytest.mark.quick
def test_each_lock_has_its_own_id() -> None:
    ids = Counter(
        found
        for path in Path(cartnet.postgres.__file__).parent.rglob("*.py")
        for found in re.findall(r"from_bytes\(b.(cartnet\w)", path.read_text())
    )

    assert ids
    assert [each for each, uses in ids.items() if uses > 1] == []
