"""The result of a check, and its line of output."""

from enum import Enum
from typing import NamedTuple


class Level(Enum):
    """The severity of a finding. Only ``FAILED`` changes the exit status."""

    OK = "ok"
    SKIPPED = "skipped"
    WARNING = "warning"
    FAILED = "FAILED"


class Finding(NamedTuple):
    """The result of one check.

    :ivar text: whole sentences. For a warning or failure, they also say what to do.
    """

    level: Level
    subject: str
    text: str

    def line(self) -> str:
        """Format the finding as one line, without any control characters."""
        text = "".join(c if c.isprintable() else " " for c in self.text)
        return f"{self.level.value:<8} {self.subject:<12} {' '.join(text.split())}"


def ok(subject: str, text: str) -> Finding:
    return Finding(Level.OK, subject, text)


def skipped(subject: str, text: str) -> Finding:
    return Finding(Level.SKIPPED, subject, text)


def warning(subject: str, text: str) -> Finding:
    return Finding(Level.WARNING, subject, text)


def failed(subject: str, text: str) -> Finding:
    return Finding(Level.FAILED, subject, text)


def sentence(text: object) -> str:
    """Turn the message of an error into a sentence."""
    words = str(text).strip().rstrip(".")
    return f"{words[:1].upper()}{words[1:]}."
