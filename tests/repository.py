"""The top folder of the repository."""

from pathlib import Path

TOP = Path(__file__).resolve().parent.parent
