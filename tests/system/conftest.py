"""Fixtures for the tests with real processes."""

from tests.system.surroundings import (  # noqa: F401
    function_timeout,
    module_timeout,
    pytest_configure,
    shop_folders,
    tmp_path,
)
