"""Converts an app's HTML descriptions, which can take seconds, outside the reactor."""

from typing import Any, Final

from cartnet.base.child_process import TookTooLong, serve_calls
from cartnet.base.environment import Environment
from cartnet.base.limits import DESCRIPTION_CHARACTERS_MAX
from cartnet.base.worker_process import WorkerProcess
from cartnet.importer.fields.cells.html_markdown import to_markdown
from cartnet.importer.fields.cells.html_text import plain_text
from cartnet.web.woocommerce.wire import invalid

_IN_PROCESS_CHARACTERS_MAX: Final = 64 * 1024
"""Longer HTML goes to a child process, because a thread would compete for the GIL."""

_SECONDS_MAX: Final = 120


async def description_change(html: str, environment: Environment) -> Any:
    """Return the arguments of ``change_items`` that set a description."""
    if len(html) <= _IN_PROCESS_CHARACTERS_MAX:
        return await environment.in_thread(_convert, html)
    child = WorkerProcess(__name__, "converts the description", environment)
    try:
        return await child.call(html)
    except TookTooLong:
        raise invalid("description takes too long to convert. Shorten it.") from None
    finally:
        child.stop()


def serve() -> None:
    """Run in a child process, and convert descriptions for the parent process."""
    serve_calls(_convert, _SECONDS_MAX)


def _convert(html: str) -> dict[str, str]:
    return {
        "description": plain_text(html)[:DESCRIPTION_CHARACTERS_MAX],
        "description_markdown": to_markdown(html, keeps_lines=True).text,
    }
