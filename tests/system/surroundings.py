"""Fixtures that give test shops a generous timeout and a folder in memory.

A busy machine then makes a test slower, but causes no 503 or 504. Tests about time or
the disk keep the product's timeout and a real disk. They either have the marker
``real_timeout`` or ``real_disk``, or are in a folder or module that is listed here. A
marker on a single test does not affect the shops of module-scoped fixtures.

Benchmarks and other programs that run without pytest are not affected.
"""

import contextlib
import fcntl
import os
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import pytest

from tests.system.clusters import ProcessCluster

TESTS: Final = Path(__file__).parents[1]

GENEROUS_SECONDS: Final = 20
"""The generous ``request_timeout``. The tests' clients wait longer than this."""

MEMORY: Final = Path("/dev/shm")
FREE_BYTES_MIN: Final = 2 * 1024**3
"""With less room than this in :data:`MEMORY`, folders are made on the disk."""

_PREFIX: Final = "cartnet-tests-"

_BOTH: Final = """
    postgres/backups postgres/faults system/backups system/faults system/hosts
    system/shop/test_years.py system/test_doctor.py system/test_problems.py
    system/test_upgrade.py
"""
"""These inject faults of many kinds, or use mounts, other users or object stores."""

_OUTAGES: Final = """
    browser/console/test_operator_maintenance.py
    browser/console/test_operator_members.py
    browser/console/test_operator_shards.py
    browser/console/test_operator_shop_sections.py
    postgres/accounts/test_second_factor.py
    system/shards
    system/shop/test_app_polling.py system/shop/test_books_accidents.py
    system/shop/test_books_storm.py system/shop/test_catalogue.py
    system/shop/test_import_jobs.py system/shop/test_invoices.py
    system/shop/test_large_catalogue.py system/shop/test_mail.py
    system/shop/test_mail_warnings.py system/shop/test_pictures.py
    system/shop/test_receivers.py system/shop/test_search.py
    system/shop/test_second_factor.py system/shop/test_settings.py
    system/shop/test_stripe.py system/shop/test_tax_table.py
    system/test_consoles.py system/test_examples.py system/test_first_run.py
    system/test_processes.py system/test_signals.py system/test_smoke.py
    system/test_stop.py system/test_telnet.py system/test_waiting.py
"""
"""These run a shop of which a part is down, so requests wait for their timeout."""

_INSTALLATIONS: Final = """
    system/clients system/shop/test_postfix.py system/test_guide_developer.py
"""
"""These run other programs from their folders, or in namespaces of their own."""

IMPLIED_MARKERS: Final = {
    "real_timeout": [TESTS / name for name in (_BOTH + _OUTAGES).split()],
    "real_disk": [TESTS / name for name in (_BOTH + _INSTALLATIONS).split()],
}
"""The folders and modules whose tests all count as having each marker."""


def pytest_configure(config: pytest.Config) -> None:
    for line in (
        "real_timeout: the test's shops keep the product's request_timeout",
        "real_disk: the test's folders are not in memory",
    ):
        config.addinivalue_line("markers", line)


def is_marked(node: pytest.Item | pytest.Collector, marker: str) -> bool:
    """Return whether a test or module has a marker, or is listed as having it."""
    is_listed = any(node.path.is_relative_to(each) for each in IMPLIED_MARKERS[marker])
    return is_listed or node.get_closest_marker(marker) is not None


@contextlib.contextmanager
def shop_timeout(*, is_real: bool) -> Iterator[None]:
    """Choose the timeout of the clusters that are configured within the block."""
    with pytest.MonkeyPatch.context() as patch:
        seconds = None if is_real else GENEROUS_SECONDS
        patch.setattr(ProcessCluster, "request_timeout", seconds)
        yield


@pytest.fixture(scope="module", autouse=True)
def module_timeout(request: pytest.FixtureRequest) -> Iterator[None]:
    with shop_timeout(is_real=is_marked(request.node, "real_timeout")):
        yield


@pytest.fixture(autouse=True)
def function_timeout(request: pytest.FixtureRequest) -> Iterator[None]:
    with shop_timeout(is_real=is_marked(request.node, "real_timeout")):
        yield


def has_room(memory: Path) -> bool:
    """Return whether a file system is roomy, and lets tests write and run files.

    Half of it must be free, because a shop reports a disk that is nearly full.
    """
    if not os.access(memory, os.W_OK):
        return False
    disk = os.statvfs(memory)
    return (
        not disk.f_flag & os.ST_NOEXEC
        and disk.f_bavail * disk.f_frsize >= FREE_BYTES_MIN
        and 2 * disk.f_bavail >= disk.f_blocks
    )


@contextlib.contextmanager
def _locked(folder: Path, flags: int) -> Iterator[None]:
    descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | flags)
        yield
    finally:
        os.close(descriptor)


def _remove_abandoned(memory: Path) -> None:
    """Remove the folders of test runs that were killed.

    A folder in use is locked, or is still empty because it is about to be locked.
    """
    for folder in memory.glob(f"{_PREFIX}*"):
        with contextlib.suppress(OSError):
            if any(folder.iterdir()):
                with _locked(folder, fcntl.LOCK_NB):
                    shutil.rmtree(folder)


@contextlib.contextmanager
def in_memory(
    on_disk: Path, session: pytest.Session, memory: Path = MEMORY
) -> Iterator[Path]:
    """Provide a folder in memory with the name of ``on_disk``, or else that folder.

    If a test fails meanwhile, the files end up in ``on_disk``, where pytest keeps them.
    """
    _remove_abandoned(memory)
    if not has_room(memory):
        yield on_disk
        return
    parent = Path(tempfile.mkdtemp(prefix=_PREFIX, dir=memory)).resolve()
    folder, failures = parent / on_disk.name, session.testsfailed
    with _locked(parent, 0):
        try:
            folder.mkdir(mode=0o700)
            yield folder
        finally:
            if session.testsfailed > failures:
                with contextlib.suppress(shutil.Error):  # Sockets cannot be copied.
                    shutil.copytree(folder, on_disk, symlinks=True, dirs_exist_ok=True)
            shutil.rmtree(parent)


@pytest.fixture
def tmp_path(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Path]:
    """Replace pytest's folder for one test with a folder in memory."""
    if is_marked(request.node, "real_disk"):
        yield tmp_path
    else:
        with in_memory(tmp_path, request.session) as folder:
            yield folder


class ShopFolders:
    """Makes folders like ``tmp_path_factory``, but in memory and for one module."""

    def __init__(
        self, request: pytest.FixtureRequest, factory: pytest.TempPathFactory
    ) -> None:
        self._request = request
        self._factory = factory
        self.cleanups = contextlib.ExitStack()

    def mktemp(self, name: str) -> Path:
        on_disk = self._factory.mktemp(name)
        if is_marked(self._request.node, "real_disk"):
            return on_disk
        return self.cleanups.enter_context(in_memory(on_disk, self._request.session))


@pytest.fixture(scope="module")
def shop_folders(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[ShopFolders]:
    """Provide folders for the shops of module-scoped fixtures."""
    folders = ShopFolders(request, tmp_path_factory)
    with folders.cleanups:
        yield folders
