"""The pytest plugin that decides whether a warning fails the tests.

By default none does, because a new release of any dependency may begin to warn. pytest
lists the warnings of its own process. Subprocesses ignore theirs, since tests compare
their standard error and their logs with what cartnet itself writes.

With ``--strict-warnings`` every warning is an error, apart from those that
``filterwarnings`` in pyproject.toml ignores, and subprocesses warn as they do for a
user.
"""

import os

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--strict-warnings",
        action="store_true",
        help="treat warnings as errors, and do not silence those of subprocesses",
    )


# This runs before pytest_configure, by when pytest has installed the session's filters.
@pytest.hookimpl(tryfirst=True)
def pytest_cmdline_main(config: pytest.Config) -> None:
    # A later filter takes precedence, so the exceptions still apply.
    filters = config.getini("filterwarnings")
    if config.getoption("strict_warnings"):
        filters.insert(0, "error")
        # Importing conftest.py came before this filter, and may have left warnings.
        config.option.max_warnings = 0
    else:
        # xdist's workers are subprocesses too, and must still list their warnings.
        filters.insert(0, "default")
        os.environ["PYTHONWARNINGS"] = "ignore"
