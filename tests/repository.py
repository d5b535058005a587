"""The top folder of the repository."""

from __future__ import annotations

from pathlib import Path

TOP = Path(__file__).resolve().parent.parent
