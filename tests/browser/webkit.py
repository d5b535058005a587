"""Starts Debian's WebKitGTK, which has Safari's engine, on a virtual screen."""

import os
import shutil
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import override

from selenium.webdriver import WebKitGTK, WebKitGTKOptions, WebKitGTKService


class _Driver(WebKitGTKService):
    """WebKit's driver, which is stopped by a signal alone."""

    @override
    def send_remote_shutdown_command(self) -> None:
        """Send nothing. The driver answers 404, and Selenium leaves that unclosed."""


@contextmanager
def _virtual_screen() -> Iterator[str]:
    """Run Xvfb, and provide the name of its display."""
    # With 8 bits of colour instead of 24, a screenshot of any page never returns.
    command = ["Xvfb", "-displayfd", "1", "-screen", "0", "1600x1600x24"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            yield f":{int(server.stdout.readline())}"
        finally:
            server.terminate()


@contextmanager
def open_webkit(home: Path) -> Iterator[WebKitGTK]:
    """Provide a browser that keeps its files in ``home``.

    Call this on a machine from :func:`tests.system.machines.isolated`.
    """
    assert [name for _, name in socket.if_nameindex()] == ["lo"]
    options = WebKitGTKOptions()
    options.binary_location = str(next(Path("/usr/lib").glob("*/webkit*/MiniBrowser")))
    options.add_argument("--automation")
    with _virtual_screen() as display:
        service = _Driver(
            shutil.which("WebKitWebDriver"),
            env={"DISPLAY": display, "HOME": str(home), "PATH": os.defpath},
        )
        with WebKitGTK(options, service) as browser:
            yield browser
