"""cartnet's tests, in the same folder structure as the code.

Hypothesis uses the same examples in every run, so a new failure points to a code
change. ``CARTNET_EXAMPLES=50`` runs fifty times as many, with new ones each time.
"""

import os
from typing import Any

from hypothesis import settings

TIMES = int(os.environ.get("CARTNET_EXAMPLES", "0"))


def examples(count: int, **more: Any) -> settings:
    """Return Hypothesis settings for ``count`` examples instead of the usual 100."""
    return settings(
        max_examples=count * (TIMES or 1),
        deadline=None,
        derandomize=not TIMES,
        database=None,
        **more,
    )


settings.register_profile("cartnet", examples(100))
settings.load_profile("cartnet")
