"""The examples and tables in docs/api.md match the real API."""

from __future__ import annotations

from twisted.trial.unittest import SynchronousTestCase

from tests.web.documented_examples import (
    DocumentedExamples,
)


class DocumentedTests(DocumentedExamples, SynchronousTestCase):
    """The page of this checkout."""
