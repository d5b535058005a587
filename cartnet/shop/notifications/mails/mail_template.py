"""The template of the mails' HTML, which the owner may have edited."""

from functools import cache
from pathlib import Path
from textwrap import shorten
from traceback import extract_tb
from typing import Final

import jinja2

from cartnet.base.resources import resource

_NAME: Final = "message.html"
_CAUSE_CHARACTERS_MAX: Final = 300


class MailTemplate:
    """The compiled ``message.html`` of a folder."""

    def __init__(self, folder: Path) -> None:
        environment = jinja2.Environment(
            loader=jinja2.FileSystemLoader(folder),
            autoescape=True,
            undefined=jinja2.StrictUndefined,
            trim_blocks=True,
            lstrip_blocks=True,
        )
        self.render = environment.get_template(_NAME).render


@cache
def load_template() -> MailTemplate:
    return MailTemplate(resource("web_console") / "templates" / "mail")


def describe_failure(error: Exception) -> str:
    """Return sentences that name the template that has failed, and the cause."""
    place = _NAME
    for frame in extract_tb(error.__traceback__):  # Jinja2 adds the templates' lines.
        if frame.filename.endswith(".html"):
            place = f"{Path(frame.filename).name}, line {frame.lineno}"
    cause = shorten(f"{type(error).__name__}: {error}", _CAUSE_CHARACTERS_MAX)
    return (
        "A mail's HTML was left out, because its template has failed"
        f" (web_console/templates/mail/{place}): {cause.removesuffix('.')}."
    )
