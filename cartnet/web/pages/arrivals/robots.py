"""Recognises robots by their ``User-Agent`` header.

Most robots send no ``Sec-Fetch-Dest`` header, and are never counted anyway. This module
is for those that run a browser. One that hides its name passes for a person.
"""

import re
from functools import lru_cache
from typing import Final

_CHARACTERS_READ: Final = 512

_ROBOT: Final = re.compile(
    r"(?<!cu)bot|crawl|spider|scrap|fetch|preview|monitor|uptime|synthetic"
    r"|checker|validator|archiv|screenshot|render"
    # Automated browsers, and tests of speed.
    r"|headless|phantomjs|selenium|playwright|puppeteer|lighthouse|gtmetrix|pingdom"
    r"|ptst/"
    # Robots give their owner's address, and no current browser claims to be compatible.
    r"|https?:|compatible"
    r"|google-|-google|googleother"
)
"""Matches a robot's name in lower case. Cubot is a make of phone."""


def is_robot(user_agent: str) -> bool:
    """Return whether a ``User-Agent`` header is not that of a person's browser."""
    return _is_robot(user_agent[:_CHARACTERS_READ])


@lru_cache(1024)
def _is_robot(name: str) -> bool:
    return not name.startswith("Mozilla/") or _ROBOT.search(name.lower()) is not None
