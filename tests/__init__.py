"""cartnet's tests, in the same folder structure as the code.

Hypothesis uses the same examples in every run, so a new failure points to a code
change. ``CARTNET_EXAMPLES=50`` runs fifty times as many, with new ones each time.
"""

import math
import os
import sys
from typing import Any

# Many containers disable bytecode caching. Each worker, and each process that a test
# starts, would then compile cartnet and its libraries again.
sys.dont_write_bytecode = False
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)

from hypothesis import settings  # noqa: E402

TIMES = int(os.environ.get("CARTNET_EXAMPLES", "0"))

_divisor = 1


def run_fewer_cases() -> None:
    """Cut randomised tests to a fifth. Call it before any test module is imported."""
    global _divisor
    _divisor = 5
    _load_profile()


def cases(count: int) -> int:
    """Return how many random cases a test runs, if the full tier runs ``count``."""
    return math.ceil(count / _divisor)


def examples(count: int, **more: Any) -> settings:
    """Return Hypothesis settings for ``count`` examples instead of the usual 100."""
    return settings(
        max_examples=count * TIMES or cases(count),
        deadline=None,
        derandomize=not TIMES,
        database=None,
        **more,
    )


def _load_profile() -> None:
    settings.register_profile("cartnet", examples(100))
    settings.load_profile("cartnet")


_load_profile()
